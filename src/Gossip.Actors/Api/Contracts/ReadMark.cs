namespace Gossip.Actors;

/// <summary>
/// Stands for the cursors of one entry's messages, so that they are computed only on demand.
/// </summary>
/// <param name="Source">Null for a reader that has no cursors.</param>
/// <param name="Entry">The number by which the source knows the entry.</param>
internal readonly record struct ReadMark(ReadMark.ISource? Source, int Entry)
{
    internal interface ISource
    {
        string CursorAfter(int entry, int index);

        MessageFrontier SeenBefore(int entry);
    }

    /// <summary>The cursor that covers a message of the entry, and all before it.</summary>
    public string CursorAfter(int index) => Source?.CursorAfter(Entry, index) ?? "";

    /// <summary>Whether the reader had passed a message before it reached this entry.</summary>
    public bool Follows(Dot dot, int index) =>
        Source?.SeenBefore(Entry).Contains(LogKey.Of(dot.Log), new(dot.Seq, index)) == true;
}
