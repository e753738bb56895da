using System.Buffers.Binary;

namespace Gossip.Actors.Network.Remoting;

/// <summary>
/// The frame in which a cluster member tells another which members it has known, and when it was
/// last connected to each. A new node needs it to accept the message ids of members that are gone.
/// </summary>
internal static class KnownMemberList
{
    /// <summary>10 kB for each connection; far more than a cluster replaces in a day.</summary>
    public const int CountMax = 256;

    private const int ItemBytes = Did.KeyBytes + sizeof(long);

    /// <summary>Writes the members that were seen last.</summary>
    public static byte[] Encode(IEnumerable<KeyValuePair<Did, long>> members)
    {
        KeyValuePair<Did, long>[] newest =
            [.. members.Where(m => m.Value > 0).OrderByDescending(m => m.Value).Take(CountMax)];
        var frame = new byte[newest.Length * ItemBytes];
        foreach (var (i, (member, seen)) in newest.Index())
        {
            var item = frame.AsSpan(i * ItemBytes, ItemBytes);
            member.Key.CopyTo(item);
            BinaryPrimitives.WriteInt64BigEndian(item[Did.KeyBytes..], seen);
        }

        return frame;
    }

    /// <summary>Reads the valid items, up to <see cref="CountMax"/>.</summary>
    public static List<KeyValuePair<Did, long>> Decode(ReadOnlySpan<byte> frame)
    {
        var members = new List<KeyValuePair<Did, long>>();
        for (; frame.Length >= ItemBytes && members.Count < CountMax; frame = frame[ItemBytes..])
        {
            var seen = BinaryPrimitives.ReadInt64BigEndian(frame[Did.KeyBytes..]);
            if (seen > 0 && Did.TryFromKey(frame[..Did.KeyBytes], out var member))
            {
                members.Add(new(member, seen));
            }
        }

        return members;
    }
}
