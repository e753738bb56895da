namespace Gossip.Actors;

/// <summary>One message for <see cref="ILatestValues{T}.WriteAsync"/>.</summary>
public sealed record LatestWrite
{
    private LatestWrite(string? key, OutgoingMessage message, bool isDeletion)
    {
        ArgumentNullException.ThrowIfNull(message);
        Key = key;
        Message = message;
        IsDeletion = isDeletion;
    }

    /// <summary>The key, or null for a message that changes no value.</summary>
    public string? Key { get; }

    /// <summary>The content, with its subject, headers, id and time to live.</summary>
    public OutgoingMessage Message { get; }

    /// <summary>Whether the write deletes its key.</summary>
    public bool IsDeletion { get; }

    /// <summary>
    /// A time from <see cref="VersionAt"/>, such as that of a measurement. The highest version of a
    /// key wins. By default it is the node's clock, raised above the key's current version.
    /// </summary>
    public long? Version { get; init; }

    /// <summary>Creates a write that sets a key.</summary>
    public static LatestWrite Put<T>(string key, T value)
        where T : notnull => Put(key, OutgoingMessage.Of(value));

    /// <summary>Creates a write that sets a key to a message with its own options.</summary>
    public static LatestWrite Put(string key, OutgoingMessage message)
    {
        ArgumentNullException.ThrowIfNull(key);
        return new(key, message, isDeletion: false);
    }

    /// <summary>Creates a write that deletes a key.</summary>
    /// <param name="key">The key.</param>
    /// <param name="message">What subscribers get. By default it has an empty body.</param>
    public static LatestWrite Delete(string key, OutgoingMessage? message = null)
    {
        ArgumentNullException.ThrowIfNull(key);
        return new(key, message ?? OutgoingMessage.Of(Array.Empty<byte>()), isDeletion: true);
    }

    /// <summary>Creates a message that only subscribers get.</summary>
    public static LatestWrite WithoutKey(OutgoingMessage message) =>
        new(null, message, isDeletion: false);

    /// <summary>Checks a key as a write does, for a caller that makes the write later.</summary>
    /// <exception cref="GossipException">latest-key-invalid.</exception>
    public static void ValidateKey(string key)
    {
        ArgumentNullException.ThrowIfNull(key);
        if (!KeyedWrite.IsValidKey(key))
        {
            throw new GossipException(
                "latest-key-invalid",
                $"A key must have 1 to {KeyedWrite.KeyBytesMax} bytes of UTF-8.");
        }
    }

    /// <summary>Returns the version for a time: the microseconds since 1970.</summary>
    public static long VersionAt(DateTimeOffset time) =>
        (time - DateTimeOffset.UnixEpoch).Ticks / TimeSpan.TicksPerMicrosecond;
}
