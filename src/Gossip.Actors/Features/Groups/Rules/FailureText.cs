using System.Text;
using System.Text.Unicode;

namespace Gossip.Actors.Features.Groups.Rules;

/// <summary>Limits the errors of failing messages, which every status of a group repeats.</summary>
internal static class FailureText
{
    /// <summary>Holds the types and messages of a typical exception and of its inner one.</summary>
    public const int BytesMax = 400;

    /// <summary>
    /// For the different errors of one bucket. Equal errors count once, so an outage costs little,
    /// and all errors together take at most a quarter of the largest status.
    /// </summary>
    public const int BucketBytesMax = 5 * BytesMax;

    /// <summary>Returns the beginning of an error as valid Unicode; null if it is empty.</summary>
    public static string? Shorten(string error)
    {
        Span<byte> bytes = stackalloc byte[BytesMax];
        Utf8.FromUtf16(error, bytes, out _, out var length);
        return length == 0 ? null : Encoding.UTF8.GetString(bytes[..length]);
    }

    /// <summary>Leaves out the errors for which the earlier ones of a bucket leave no room.
    /// </summary>
    public static IEnumerable<MessageAttempts> Limit(IEnumerable<MessageAttempts> messages)
    {
        HashSet<string> kept = new(StringComparer.Ordinal);
        var room = BucketBytesMax;
        return messages.Select(each =>
            each.Error is null || Keeps(each.Error) ? each : each with { Error = null });

        bool Keeps(string error)
        {
            if (!kept.Contains(error) && Encoding.UTF8.GetByteCount(error) is var size
                && size <= room)
            {
                kept.Add(error);
                room -= size;
            }

            return kept.Contains(error);
        }
    }
}
