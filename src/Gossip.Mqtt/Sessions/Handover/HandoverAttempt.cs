namespace Gossip.Mqtt.Sessions.Handover;

/// <summary>The handover of one connection, as its own listener sees it.</summary>
internal sealed class HandoverAttempt(HandoverRequest request, HandoverAttempt? earlier)
{
    private readonly HashSet<long> _awaited = [.. request.To];
    private readonly List<HandoverAnswer> _answers = [];

    public HandoverRequest Request => request;

    public IReadOnlyCollection<long> Awaited => _awaited;

    public IReadOnlyList<HandoverAnswer> Answers => _answers;

    /// <summary>The client's previous connection at this listener, until that has ended.</summary>
    public HandoverAttempt? Earlier { get; set; } = earlier;

    /// <summary>The answers that are due when this connection has ended.</summary>
    public List<HandoverAnswer> Owed { get; } = [];

    /// <summary>A request with a higher rank ends this connection.</summary>
    public long Rank { get; set; } = request.Rank;

    public void Add(HandoverAnswer answer)
    {
        if (_awaited.Remove(answer.From))
        {
            _answers.Add(answer);
        }
    }

    public void StopAwaiting(long listener) => _awaited.Remove(listener);
}
