namespace Gossip.Actors.Protocol.Fitness;

/// <summary>
/// Tracks what one peer has shown of a topic in rounds and this node still lacks. Unlike equality,
/// this does not depend on the peer fetching anything, which it cannot do on a full disk.
/// </summary>
internal sealed class PeerBacklog(Did peer, TopicVersions topic)
{
    /// <summary>A stack, so that a check costs little while the top one is still lacking.</summary>
    private Stack<LogDigest>? _wanted;

    /// <summary>The last slot of each log that the peer has deleted, until this node is past it.
    /// </summary>
    private List<Dot>? _deleted;

    private TimeSpan? _lacksSince;
    private TimeSpan? _fetchedAsOf;

    public void NoteShown(IEnumerable<LogDigest> digests, TimeSpan now)
    {
        DropHeld();
        _wanted = new(digests.Where(IsLacking));
        _deleted = [.. digests.Where(theirs => theirs.Holdings.Floor > 1)
            .Select(theirs => new Dot(theirs.Log, theirs.Holdings.Floor - 1))];
        _lacksSince ??= now;
    }

    /// <summary>Also covers the logs that this node refuses, and so will never hold.</summary>
    public void NoteFetched(TimeSpan asOf)
    {
        _fetchedAsOf = _fetchedAsOf > asOf ? _fetchedAsOf : asOf;
        _wanted = null;
    }

    public MemberCopy Describe()
    {
        DropHeld();
        _deleted?.RemoveAll(last => HeldOf(last.Log)?.Head >= last.Seq);
        return new(peer)
        {
            HasTopic = true,
            FetchedAsOf = _fetchedAsOf,
            LacksSince = _lacksSince,
            HasDeletedAwaited =
                _deleted?.Exists(last => HeldOf(last.Log)?.Islands.IsEmpty == false) == true,
        };
    }

    private Holdings? HeldOf(LogId log) =>
        topic.Rows.TryGetValue(log, out var mine) ? mine.Holdings : null;

    private void DropHeld()
    {
        while (_wanted?.Count > 0 && !IsLacking(_wanted.Peek()))
        {
            _wanted.Pop();
        }

        if (_wanted is not { Count: > 0 })
        {
            _wanted = null;
            _lacksSince = null;
        }
    }

    private bool IsLacking(LogDigest theirs) => topic.Rows.TryGetValue(theirs.Log, out var mine)
        ? !theirs.Holdings.Beyond(mine.Holdings).Within(1, mine.End - 1).IsEmpty
        : theirs.Holdings.Slots > 0;
}
