namespace Gossip.Actors.Node.Frame.Problems;

/// <summary>
/// Reports that one kind of listener lacks file descriptors, from its first refusal until it has
/// room again.
/// </summary>
internal sealed class DescriptorShortage(DescriptorReserve reserve, TimeProvider time)
{
    /// <summary>
    /// The problem lasts at least this long after a refusal. Otherwise, each client that leaves a
    /// full node would end it, and the next one would start it again.
    /// </summary>
    private static readonly TimeSpan QuietPeriod = TimeSpan.FromSeconds(5);

    private long _seenRefusals = reserve.Refusals;
    private long? _refusedAt;

    public IEnumerable<NodeProblem> FindProblems()
    {
        var refusals = reserve.Refusals;
        if (refusals != _seenRefusals)
        {
            _seenRefusals = refusals;
            _refusedAt = time.GetTimestamp();
        }

        if (_refusedAt is { } last && time.GetElapsedTime(last) >= QuietPeriod
            && !reserve.IsReached())
        {
            _refusedAt = null;
        }

        return _refusedAt is null ? [] : [Describe()];
    }

    private NodeProblem Describe()
    {
        var figures = FileDescriptors.ReadLimit() is { } limit
            ? $" Its limit is {limit}, of which {reserve.SizeUnder(limit)} are kept for other uses."
            : "";
        return new(
            NodeProblemCodes.FileDescriptorsLow,
            $"The node refuses new connections from {reserve.Callers}, because its process is "
            + $"short of file descriptors.{figures}",
            "Raise the limit on open files (ulimit -n, or LimitNOFILE in systemd), or connect "
            + "clients to other nodes.")
        {
            Subject = reserve.Name,
        };
    }
}
