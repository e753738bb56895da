using System.Globalization;
using System.Text;

namespace Gossip.Actors.Protocol;

/// <summary>A value or a deletion of a key, with the place at which it was first written.</summary>
/// <param name="key">The key.</param>
/// <param name="version">A time in Unix microseconds.</param>
/// <param name="dot">The slot of its entry.</param>
/// <param name="index">Its index in that entry.</param>
/// <param name="content">The message, without the headers for the key and the version.</param>
internal sealed class KeyedWrite(string key, long version, Dot dot, int index, Payload content)
{
    /// <summary>The least bytes that a header takes in a snapshot.</summary>
    public const int HeaderOverhead = 2;

    /// <summary>What the version, the place and the lengths of a write usually take.</summary>
    private const int WriteOverhead = 20;

    public const int KeyBytesMax = 1024;

    /// <summary>The end of the year 9999, which leaves room to overwrite such a value.</summary>
    public const long GivenVersionMax = (ProtocolLimits.TimeMax * 1000) + 999;

    private const long Never = long.MaxValue;

    /// <summary>The objects of a write, and its places in the indexes of a topic.</summary>
    private const int MemoryOverhead = 384;

    /// <summary>The place of a header in its list, and the object of its value.</summary>
    private const int HeaderMemoryOverhead = 40;

    public string Key => key;

    public long Version => version;

    public Dot Dot => dot;

    public int Index => index;

    public Payload Content { get; } = content;

    public bool IsDeletion { get; } = LatestHeaders.IsDeletion(content);

    /// <summary>In Unix milliseconds.</summary>
    public long ExpiresAt { get; } = MessageExpiry.Of(content)?.ToUnixTimeMilliseconds() ?? Never;

    public bool CanExpire => ExpiresAt != Never && !IsDeletion;

    /// <summary>About the size that it has in a snapshot.</summary>
    public int Bytes { get; } = SizeOf(key, content);

    /// <inheritdoc cref="MemoryOf"/>
    public int MemoryBytes { get; } = MemoryOf(key, content);

    /// <inheritdoc cref="Bytes"/>
    public static int SizeOf(string key, Payload content)
    {
        var bytes = WriteOverhead + Encoding.UTF8.GetByteCount(key) + content.Data.Length;
        foreach (var (name, value) in content.Headers)
        {
            bytes += HeaderOverhead + Encoding.UTF8.GetByteCount(name)
                + Encoding.UTF8.GetByteCount(value);
        }

        return bytes;
    }

    /// <summary>About the most memory that a write takes, if it shares no value with another.
    /// </summary>
    public static int MemoryOf(string key, Payload content)
    {
        var bytes = MemoryOverhead + (sizeof(char) * key.Length) + content.Data.Length;
        foreach (var (_, value) in content.Headers)
        {
            bytes += HeaderMemoryOverhead + (sizeof(char) * value.Length);
        }

        return bytes;
    }

    /// <summary>Returns a message without the headers for its key and its version.</summary>
    public static Payload ContentOf(Payload payload) => payload with
    {
        Headers = payload.Headers.RemoveAll(
            header => header.Key is LatestHeaders.Key or LatestHeaders.Version),
    };

    public static bool IsValidKey(string key) =>
        key.Length > 0 && Encoding.UTF8.GetByteCount(key) <= KeyBytesMax && PublishKey.IsText(key);

    /// <summary>Reads a message that has a key. Returns null if it is malformed.</summary>
    /// <param name="payload">The message. The write refers to its data.</param>
    /// <param name="dot">The slot of its entry.</param>
    /// <param name="index">Its index in that entry.</param>
    public static KeyedWrite? Read(Payload payload, Dot dot, int index)
    {
        var text = payload.HeaderOf(LatestHeaders.Version);
        return payload.HeaderOf(LatestHeaders.Key) is { } key && IsValidKey(key)
            && long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var given)
            ? new(key, given, dot, index, ContentOf(payload))
            : null;
    }

    /// <summary>Whether it is a value that has not expired at a time in Unix milliseconds.
    /// </summary>
    public bool IsLiveAt(long now) => !IsDeletion && now < ExpiresAt;

    public bool Beats(KeyedWrite other) => Compare(other) > 0;

    /// <summary>Whether both are copies of one write, as in a log and in a snapshot.</summary>
    public bool IsSame(KeyedWrite other) => ReferenceEquals(this, other) || Compare(other) == 0;

    private int Compare(KeyedWrite other)
    {
        var order = version.CompareTo(other.Version);
        order = order != 0 ? order : dot.Log.CompareTo(other.Dot.Log);
        order = order != 0 ? order : (dot.Seq, index).CompareTo((other.Dot.Seq, other.Index));

        // Only the branches of a forked log have different writes in one place.
        order = order != 0 ? order
            : (IsDeletion, ExpiresAt, Bytes)
                .CompareTo((other.IsDeletion, other.ExpiresAt, other.Bytes));
        return order != 0 ? order : Content.Data.Span.SequenceCompareTo(other.Content.Data.Span);
    }
}
