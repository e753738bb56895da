namespace Gossip.Actors.Protocol.Logs.Frontiers;

/// <summary>
/// Subtracts successive versions of two large sets, at the cost of the logs that have changed in
/// either since the last time.
/// </summary>
internal sealed class FrontierDifference
{
    private MessageFrontier _set = MessageFrontier.Empty;
    private MessageFrontier _removed = MessageFrontier.Empty;
    private MessageFrontier _result = MessageFrontier.Empty;

    public MessageFrontier Subtract(MessageFrontier set, MessageFrontier removed)
    {
        if (set.IsEmpty)
        {
            return set;
        }

        var changed = set.LogsThatDifferFrom(_set).Union(removed.LogsThatDifferFrom(_removed));
        _result = _result.WithoutLogsOf(changed).Union(set.InLogsOf(changed).Except(removed))
            .SharedWith(_result);
        _set = set;
        _removed = removed;
        return _result;
    }
}
