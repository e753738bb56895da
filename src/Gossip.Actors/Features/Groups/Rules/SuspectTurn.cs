namespace Gossip.Actors.Features.Groups.Rules;

/// <summary>
/// Lets one consumer group pause all others of its node, so that a suspect runs alone in the
/// process. A turn always ends by itself, because a handler may never return.
/// </summary>
/// <param name="queues">The queues of all workers on this node.</param>
internal sealed class SuspectTurn(IEnumerable<WorkQueue> queues)
{
    private WorkQueue? _holder;
    private TimeSpan _until;

    public bool IsTaken(TimeSpan now) => now < _until;

    public bool IsTakenFrom(WorkQueue queue, TimeSpan now) => IsTaken(now) && _holder != queue;

    public void Hold(WorkQueue queue, TimeSpan until) => (_holder, _until) = (queue, until);

    /// <summary>
    /// Returns whether a suspect may run now. A crash is then blamed on it, and no longer on an
    /// earlier suspect that is still running.
    /// </summary>
    public bool TryBegin(TimeSpan now)
    {
        if (queues.Any(queue => queue.IsBusy(now)))
        {
            return false;
        }

        foreach (var queue in queues)
        {
            queue.ExcuseSuspects();
        }

        return true;
    }
}
