using Gossip.Mqtt.Topics;

namespace Gossip.Mqtt.Sessions.Handover;

/// <summary>
/// Decides which connection of a client survives among listeners that can reach each other, and
/// when a listener may answer a request.
/// </summary>
/// <remarks>
/// The connection with the higher rank survives. Ranks are a Lamport clock, so a connection that
/// began after another one was accepted outranks it, whatever the nodes' clocks say. The host must
/// send requests and answers in the order in which this machine returns them.
/// </remarks>
internal sealed class HandoverMachine(long self)
{
    private readonly Dictionary<ClientKey, HandoverAttempt> _newest = [];
    private readonly Dictionary<long, HandoverAttempt> _attempts = [];
    private long _requests;
    private long _highestRank;

    /// <summary>Begins the handover of a new connection, or a mere catch-up without one.</summary>
    /// <param name="client">The client, or null.</param>
    /// <param name="time">
    /// The start of the connection by this node's clock, above that of its stored record.
    /// </param>
    /// <param name="listeners">The listeners to ask.</param>
    public HandoverAttempt Begin(ClientKey? client, long time, IEnumerable<long> listeners)
    {
        _highestRank = Math.Max(time, _highestRank + 1);
        var request = new HandoverRequest(self, ++_requests, [.. listeners], client, _highestRank);
        var attempt = new HandoverAttempt(request, FindNewest(client));
        _attempts[request.Id] = attempt;
        if (client is not null)
        {
            _newest[client] = attempt;
        }

        return attempt;
    }

    /// <summary>
    /// Notes the start time in a connection's record. A listener that never saw the request knows
    /// only that time, and must be able to outrank the connection too.
    /// </summary>
    public static void Establish(HandoverAttempt attempt, long time) =>
        attempt.Rank = Math.Min(attempt.Rank, time);

    /// <summary>Returns whether the client's connection must end, and an answer that is due now.
    /// </summary>
    public (bool Yields, HandoverAnswer? Answer) Receive(HandoverRequest request)
    {
        _highestRank = Math.Max(_highestRank, request.Rank);
        if (!request.To.Contains(self))
        {
            return (false, null);
        }

        var own = FindNewest(request.Client);
        var yields = own is not null && IsOutranked(own, request);
        var answer = new HandoverAnswer(self, request.Id, request.From);
        if ((yields ? own : FindPredecessor(own?.Earlier, request)) is not { } ending)
        {
            return (false, answer);
        }

        ending.Owed.Add(answer);
        return (yields, null);
    }

    public void Receive(HandoverAnswer answer) =>
        _attempts.GetValueOrDefault(answer.Id)?.Add(answer);

    /// <summary>
    /// Notes that a connection, and all earlier ones of its client, have stored their last
    /// messages, their wills and their records. Returns the answers that have waited for that.
    /// </summary>
    public IReadOnlyList<HandoverAnswer> End(HandoverAttempt attempt)
    {
        _attempts.Remove(attempt.Request.Id);
        var client = attempt.Request.Client;
        if (FindNewest(client) == attempt)
        {
            _newest.Remove(client!);
        }

        for (var later = FindNewest(client); later is not null; later = later.Earlier)
        {
            later.Earlier = later.Earlier == attempt ? null : later.Earlier;
        }

        return attempt.Owed;
    }

    private bool IsOutranked(HandoverAttempt own, HandoverRequest request) =>
        (own.Rank, self).CompareTo((request.Rank, request.From)) < 0;

    /// <summary>
    /// Skips the connections that wait for the requesting one to end. If it waited for them too,
    /// only a timeout would let any of them begin.
    /// </summary>
    private HandoverAttempt? FindPredecessor(HandoverAttempt? own, HandoverRequest request)
    {
        while (own is not null && !IsOutranked(own, request) && own.Awaited.Contains(request.From))
        {
            own = own.Earlier;
        }

        return own;
    }

    private HandoverAttempt? FindNewest(ClientKey? client) =>
        client is null ? null : _newest.GetValueOrDefault(client);
}
