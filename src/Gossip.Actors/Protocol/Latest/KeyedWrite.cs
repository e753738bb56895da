using System.Globalization;
using System.Text;
using HeaderList = System.Collections.Immutable.ImmutableArray<
    System.Collections.Generic.KeyValuePair<string, string>>;

namespace Gossip.Actors.Protocol;

/// <summary>A value or a deletion of a key, with the place at which it was first written.</summary>
/// <param name="key">The key.</param>
/// <param name="version">A time in Unix microseconds.</param>
/// <param name="dot">The slot of its entry.</param>
/// <param name="index">Its index in that entry.</param>
/// <param name="content">The message, without the headers for the key and the version.</param>
internal sealed class KeyedWrite(string key, long version, Dot dot, int index, Payload content)
{
    public const int KeyBytesMax = 1024;

    /// <summary>The end of the year 9999, which leaves room to overwrite such a value.</summary>
    public const long GivenVersionMax = (ProtocolLimits.TimeMax * 1000) + 999;

    private const long Never = long.MaxValue;

    public string Key => key;

    public long Version => version;

    public Dot Dot => dot;

    public int Index => index;

    public Payload Content { get; } = content;

    public bool IsDeletion { get; } = IsDeletionIn(content);

    /// <summary>In Unix milliseconds.</summary>
    public long ExpiresAt { get; } = MessageExpiry.Of(content)?.ToUnixTimeMilliseconds() ?? Never;

    public bool CanExpire => ExpiresAt != Never && !IsDeletion;

    /// <summary>About the size that it has in a snapshot.</summary>
    public int Bytes { get; } = SnapshotCodec.SizeOf(key, content);

    public static bool IsValidKey(string key) =>
        key.Length > 0 && Encoding.UTF8.GetByteCount(key) <= KeyBytesMax && PublishKey.IsText(key);

    public static bool IsDeletionIn(Payload payload) =>
        payload.HeaderOf(LatestHeaders.Deleted) is not null;

    /// <summary>Reads a message that has a key. Returns null if it is malformed.</summary>
    /// <param name="payload">The message. Its data is copied, so that its entry is freed.</param>
    /// <param name="dot">The slot of its entry.</param>
    /// <param name="index">Its index in that entry.</param>
    /// <param name="recent">Headers of another write, which are shared if they are equal.</param>
    public static KeyedWrite? Read(Payload payload, Dot dot, int index, HeaderList recent)
    {
        var text = payload.HeaderOf(LatestHeaders.Version);
        if (payload.HeaderOf(LatestHeaders.Key) is not { } key || !IsValidKey(key)
            || !long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var given))
        {
            return null;
        }

        var headers = AreSameWithoutStamp(payload.Headers, recent)
            ? recent
            : payload.Headers.RemoveAll(header => IsStamp(header.Key));
        return new(key, given, dot, index, new(payload.Data.ToArray(), headers));
    }

    /// <summary>Whether it is a value that has not expired at a time in Unix milliseconds.
    /// </summary>
    public bool IsLiveAt(long now) => !IsDeletion && now < ExpiresAt;

    public bool Beats(KeyedWrite other) => Compare(other) > 0;

    /// <summary>Whether both are copies of one write, as in a log and in a snapshot.</summary>
    public bool IsSame(KeyedWrite other) => ReferenceEquals(this, other) || Compare(other) == 0;

    private static bool IsStamp(string name) => name is LatestHeaders.Key or LatestHeaders.Version;

    private static bool AreSameWithoutStamp(HeaderList stamped, HeaderList other)
    {
        var count = 0;
        foreach (var (name, value) in stamped)
        {
            if (IsStamp(name))
            {
                continue;
            }

            if (count == other.Length || other[count].Key != name || other[count].Value != value)
            {
                return false;
            }

            count++;
        }

        return count == other.Length;
    }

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
