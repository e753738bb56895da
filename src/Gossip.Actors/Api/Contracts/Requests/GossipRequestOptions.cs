namespace Gossip.Actors;

/// <summary>Options of <see cref="IGossipRequester.RequestAsync{TRequest, TReply}"/>.</summary>
public sealed record GossipRequestOptions
{
    /// <summary>A responder keeps a request in memory, so longer work belongs in a group.</summary>
    internal static readonly TimeSpan TimeoutMax = TimeSpan.FromHours(1);

    /// <summary>
    /// How long to wait for the reply, up to one hour. The request is never started after this
    /// time. The default of 10 seconds is shorter than the usual timeouts of HTTP clients.
    /// </summary>
    /// <exception cref="ArgumentOutOfRangeException">It is not positive, or too long.</exception>
    public TimeSpan Timeout
    {
        get;
        init => field = Check(value, nameof(Timeout));
    } = TimeSpan.FromSeconds(10);

    /// <summary>
    /// How long to look for a responder before the call fails with no-responder. The default of 2
    /// seconds allows a few round trips over a slow link. Raise it to wait for a responder that is
    /// restarting. <see cref="Timeout"/> also limits it.
    /// </summary>
    /// <exception cref="ArgumentOutOfRangeException">It is not positive, or too long.</exception>
    public TimeSpan ResponderWait
    {
        get;
        init => field = Check(value, nameof(ResponderWait));
    } = TimeSpan.FromSeconds(2);

    /// <summary>
    /// The subject of the request, in the syntax of <see cref="PublishOptions.Subject"/>.
    /// Responders select by it with <see cref="ResponderOptions.AcceptsSubject"/>.
    /// </summary>
    public string? Subject { get; init; }

    /// <summary>The headers of the request; see <see cref="PublishOptions.Headers"/>.</summary>
    public IReadOnlyDictionary<string, string>? Headers { get; init; }

    internal static GossipRequestOptions Default { get; } = new();

    private static TimeSpan Check(TimeSpan time, string name) =>
        time > TimeSpan.Zero && time <= TimeoutMax ? time : throw new ArgumentOutOfRangeException(
            name, time, $"The {name} of a request must be positive, and at most one hour.");
}
