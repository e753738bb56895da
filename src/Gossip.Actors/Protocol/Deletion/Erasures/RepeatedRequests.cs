namespace Gossip.Actors.Protocol.Deletion.Erasures;

/// <summary>
/// Sends the requests that belong to no round, and repeats them until they are answered. A peer
/// drops a request while its queues are full.
/// </summary>
internal sealed class RepeatedRequests(TopicId topic, TimeSpan pullTimeout)
{
    /// <summary>
    /// Pull timeouts between two checks, by default a minute. A request is repeated at the second
    /// check, so that a slow link is not filled with copies of one answer.
    /// </summary>
    public const int TimeoutsPerCheck = 12;

    private readonly SortedDictionary<(Link Link, long Request), Open> _open = [];
    private TimeSpan? _due;

    public void Send(Link link, GossipMessage.PullRequest request, Outbox outbox)
    {
        _open[(link, request.Request)] = new(request);
        outbox.Send(link, request);
    }

    public void Close(Link link, long request) => _open.Remove((link, request));

    /// <summary>Repeats the requests that are overdue, and sets the timer for the next check.
    /// </summary>
    public void Advance(ClockReading now, Outbox outbox)
    {
        if (now.Elapsed >= _due)
        {
            _due = null;
            foreach (var ((link, _), open) in _open)
            {
                if (open.WasChecked)
                {
                    outbox.Send(link, open.Request);
                }

                open.WasChecked = !open.WasChecked;
            }
        }

        if (_due is null && _open.Count > 0)
        {
            _due = now.Elapsed + (TimeoutsPerCheck * pullTimeout);
            outbox.After(TimeoutsPerCheck * pullTimeout, new Signal.PullDue(topic));
        }
    }

    private sealed record Open(GossipMessage.PullRequest Request)
    {
        public bool WasChecked { get; set; }
    }
}
