namespace Gossip.Actors.Node.Topics;

/// <summary>
/// Keeps what the next state machine of a topic must be told after an <see cref="Effect.Reload"/>:
/// who has joined the topic, and the calls that have no answer.
/// </summary>
internal sealed class ReloadJournal
{
    private readonly Dictionary<CallId, (long Number, Signal.Called Call)> _calls = [];
    private readonly SortedDictionary<Link, Signal.Subscribed> _subscribers = [];
    private Signal.QuotaChecked? _quota;
    private long _count;

    public IEnumerable<CallId> Follows =>
        _calls.Values.Select(each => each.Call).OfType<Signal.Follow>().Select(each => each.Call);

    public void Note(Signal signal)
    {
        switch (signal)
        {
            case Signal.Called call and not (Signal.Trace or Signal.ListLanes):
                _calls[call.Call] = (++_count, call);
                break;
            case Signal.Subscribed { IsSubscribed: true } peer:
                _subscribers[peer.Link] = peer;
                break;
            case Signal.Subscribed peer:
                _subscribers.Remove(peer.Link);
                break;
            case Signal.PeerDown down:
                _subscribers.Remove(down.Link);
                break;
            case Signal.QuotaChecked quota:
                _quota = quota;
                break;
        }
    }

    public void NoteAnswer(CallId call) => _calls.Remove(call);

    /// <summary>The calls keep their order, which is that of their messages.</summary>
    public Signal[] ListSignals() =>
    [
        .. _subscribers.Values,
        .. _quota is null ? [] : new[] { _quota },
        .. _calls.Values.OrderBy(each => each.Number).Select(each => each.Call),
    ];
}
