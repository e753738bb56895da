namespace Gossip.Actors.Api.Options;

/// <summary>
/// Divides the time of a node's stop. Every wait of a stop takes its limit from here, and
/// docs/internals/lifecycle.md lists the limits by stage.
/// </summary>
/// <param name="Total">The time within which the stop must finish.</param>
/// <param name="HandlersMax">The time that the application has chosen for its handlers.</param>
internal readonly record struct StopPlan(TimeSpan Total, TimeSpan? HandlersMax = null)
{
    /// <summary>
    /// Handlers get a quarter of the total. The rest is for reporting their progress, handing over
    /// entries, closing the connections and leaving the cluster.
    /// </summary>
    private const int HandlerDivisor = 4;

    /// <summary>The default of the stop timeout, and of each <c>LeaveTimeout</c>.</summary>
    public static readonly TimeSpan Default = TimeSpan.FromSeconds(10);

    /// <summary>The time that a host adds for handlers, beyond the total.</summary>
    public TimeSpan Extra { get; init; }

    /// <summary>The time that the stop takes if the handlers use all of theirs.</summary>
    public TimeSpan Longest => Total + Extra;

    /// <summary>The time after which running handlers are canceled.</summary>
    public TimeSpan Handlers => Shorter(Total / HandlerDivisor, HandlersMax) + Extra;

    /// <summary>The time for handlers, and for reporting what they have done.</summary>
    public TimeSpan Workers => (Total / 2) + Extra;

    /// <summary>The time for the handlers of responders, and for their goodbyes.</summary>
    public TimeSpan Responders => Handlers + Replies;

    /// <summary>The time in which the last replies must leave.</summary>
    public TimeSpan Replies => Total / 20;

    /// <summary>The time that SignalR's clients get for their last messages.</summary>
    public TimeSpan Clients => Total / 5;

    /// <summary>The time that the command gives its MQTT listener to save the sessions.</summary>
    public TimeSpan Listener => Total / 3;

    /// <summary>The time for which a slow HTTP request delays the command's node.</summary>
    public TimeSpan HttpWait => Total / 5;

    /// <summary>The time after which the command aborts an HTTP request.</summary>
    public TimeSpan HttpAbort => Total * 0.75;

    /// <summary>The time that the command gives the last export of its telemetry.</summary>
    public TimeSpan Telemetry => Total / 10;

    /// <summary>The time that is left for the packages to send what they have queued.</summary>
    public TimeSpan Flush => Until(0.4);

    /// <summary>
    /// The time after which topic actors that have not ended are abandoned. A slow flush does not
    /// shorten a time that the application has chosen.
    /// </summary>
    public TimeSpan TopicActors => HandlersMax is null ? Until(0.5) + Extra : Workers;

    /// <summary>The time after which the current entry of a topic actor is canceled.</summary>
    public TimeSpan TopicActorHandlers => Shorter((TopicActors - Extra) / 2, HandlersMax) + Extra;

    /// <summary>
    /// The time for which running writes delay the evacuation. A commit takes milliseconds, and one
    /// that hangs must not use up the time of all other entries. A late entry is still pushed.
    /// </summary>
    public TimeSpan Writes => Shorter(Total / 10, TimeSpan.FromSeconds(1));

    /// <summary>
    /// The time that members get to join an offered topic. A join takes one commit, and a member
    /// that declines the offer does not say so.
    /// </summary>
    public TimeSpan Joins => Total / 5;

    /// <summary>The time that a peer gets to name its topics after its first connection.</summary>
    public TimeSpan Greeting => Shorter(Total / 10, Default);

    /// <summary>The time after which the node no longer waits for members to fetch.</summary>
    public TimeSpan Evacuation => Until(0.65);

    /// <summary>The time after which the node no longer waits for writes and goodbyes.</summary>
    public TimeSpan Deadline => Until(0.75);

    /// <summary>The time that is left for the actor system, which a peer can delay.</summary>
    public TimeSpan Close => Total / 4;

    /// <summary>The time that the stop has used before its handlers' stage.</summary>
    private TimeSpan Spent { get; init; }

    /// <summary>Returns the total that gives handlers a certain time.</summary>
    public static TimeSpan TotalFor(TimeSpan handlers) => handlers * HandlerDivisor;

    /// <summary>Returns the timeout of a host that gives handlers a certain time.</summary>
    public static TimeSpan HostTimeFor(TimeSpan handlers) => handlers * 2;

    /// <summary>Returns the total of a node that has no setting for it.</summary>
    public static TimeSpan DefaultTotal(TimeSpan? handlers) => handlers > Default / HandlerDivisor
        ? TotalFor(Shorter(GossipTimeoutOptions.Longest / HandlerDivisor, handlers))
        : Default;

    /// <summary>
    /// Gives handlers half of a host's time. The other half is for the services that stop after
    /// them, and for the rest of the node's stop, which does not grow.
    /// </summary>
    public StopPlan Within(TimeSpan hostTime)
    {
        var handlers = Shorter(GossipTimeoutOptions.Longest / HandlerDivisor, hostTime / 2);
        return handlers > Handlers ? this with { Extra = handlers - Handlers } : this;
    }

    /// <summary>Returns the plan for a stop that something else ends after a time.</summary>
    public StopPlan EndingAfter(TimeSpan limit) => this with
    {
        Total = Shorter(Total, limit),
        Extra = Shorter(Extra, limit - Shorter(Total, limit)),
    };

    /// <summary>
    /// Returns a consumer's time for leaving. The default is recognized by its value, because .NET
    /// writes every default back when it binds options.
    /// </summary>
    public TimeSpan LeaveTime(TimeSpan option) =>
        option == Default && (Extra > TimeSpan.Zero ? Handlers : HandlersMax) is { } handlers
        && handlers > option
            ? handlers
            : option;

    /// <summary>Returns the plan after the host has been stopping for a time.</summary>
    public StopPlan AfterHost(TimeSpan time) => this with { Extra = Extra - Shorter(Extra, time) };

    /// <summary>
    /// Returns the plan for the rest of a stop. However late that is, each stage after the flush
    /// keeps some time, so that losses are still logged.
    /// </summary>
    public StopPlan After(TimeSpan time) =>
        AfterHost(time) with { Spent = Spent + Shorter(Flush, time - Shorter(Extra, time)) };

    private static TimeSpan Shorter(TimeSpan time, TimeSpan? limit) =>
        limit < time ? limit.Value : time;

    private TimeSpan Until(double share) => (Total * share) - Spent;
}
