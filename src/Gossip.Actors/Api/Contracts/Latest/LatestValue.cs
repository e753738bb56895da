namespace Gossip.Actors;

/// <summary>The current value of a key.</summary>
/// <param name="key">The key.</param>
/// <param name="value">Its value.</param>
public sealed class LatestValue<T>(string key, T value)
    where T : notnull
{
    private readonly KeyedWrite? _write;

    internal LatestValue(KeyedWrite write, T value)
        : this(write.Key, value)
    {
        _write = write;
        Version = write.Version;
    }

    /// <summary>The key.</summary>
    public string Key => key;

    /// <summary>The content of the winning write.</summary>
    public T Value => value;

    /// <summary>A time in microseconds since 1970; see <see cref="LatestWrite.Version"/>.</summary>
    public long Version { get; init; }

    /// <summary>
    /// The DID of the node that wrote the value. After a snapshot, this rests on the word of the
    /// snapshot's author, and not on a signature.
    /// </summary>
    public string Author
    {
        get => field ??= _write?.Dot.Log.Author.ToString() ?? "";
        init;
    }

    /// <summary>The headers of the write, except those for its key and its version.</summary>
    public IReadOnlyDictionary<string, string> Headers
    {
        get => field ??= TypedMessageHeaders.Of(_write?.Content.Headers ?? [], value);
        init;
    }

    /// <summary>Where the value was first written, which identifies the write.</summary>
    internal (Dot Entry, int Index)? Place => _write is null ? null : (_write.Dot, _write.Index);

    /// <summary>The subject of the write, or null.</summary>
    public string? Subject => Headers.GetValueOrDefault(Payload.SubjectHeader);

    /// <summary>When the value expires, or null if it has no time to live.</summary>
    public DateTimeOffset? Expires =>
        MessageExpiry.Parse(Headers.GetValueOrDefault(MessageExpiry.Header));
}
