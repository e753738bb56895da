namespace Gossip.Actors.Protocol.Fitness;

/// <summary>
/// Decides whether the requests of running members can reach a responder that has just started.
/// Unlike a <see cref="CatchUp"/>, it does not wait for members that are down.
/// </summary>
/// <param name="deadline">When a silent or slow member stops counting.</param>
internal sealed class ResponderStart(TimeSpan deadline)
{
    public bool IsWaiting { get; private set; } = true;

    public void Judge(TopicObservation requests, TimeSpan now)
    {
        var mayBeDialed = requests.Members.IsEmpty
            && requests.Search is { HasJustStarted: true, ExpectsMore: true };
        var isMeetingMembers =
            mayBeDialed || requests.Search.IsDialing || requests.Members.Any(CatchUp.IsUnanswered);
        IsWaiting = now < deadline && (isMeetingMembers || requests.IsDelivering);
    }
}
