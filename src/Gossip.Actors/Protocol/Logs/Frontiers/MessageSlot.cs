namespace Gossip.Actors.Protocol.Logs.Frontiers;

/// <summary>
/// The place of a message in its log: the slot of its entry, and its index there. It is the same on
/// every node.
/// </summary>
internal readonly record struct MessageSlot(long Seq, int Index) : IComparable<MessageSlot>
{
    public static bool operator <(MessageSlot one, MessageSlot other) => one.CompareTo(other) < 0;

    public static bool operator >(MessageSlot one, MessageSlot other) => other < one;

    public static bool operator <=(MessageSlot one, MessageSlot other) => !(other < one);

    public static bool operator >=(MessageSlot one, MessageSlot other) => !(one < other);

    /// <summary>
    /// The place after this one in an entry with so many messages. After the last message comes the
    /// next entry, so that the ranges of consecutive entries join.
    /// </summary>
    public MessageSlot Next(int count) => Index + 1 < count ? new(Seq, Index + 1) : new(Seq + 1, 0);

    public int CompareTo(MessageSlot other) =>
        Seq != other.Seq ? Seq.CompareTo(other.Seq) : Index.CompareTo(other.Index);

    public override string ToString() => $"{Seq}.{Index}";
}
