namespace Gossip.Actors.Protocol.Fitness;

/// <summary>
/// Finds out which topics a session's peer has, and how far it is with its own catch-up. A peer
/// names its topics before it answers a ping, so after the pong it is certain which ones it lacks.
/// </summary>
internal sealed class CatchUpProbe
{
    private Signal.ProbeAsked? _asked;
    private ulong _firstToken;
    private TimeSpan? _completeSince = TimeSpan.Zero;

    /// <summary>The oldest question stays open, so that a slow link can still answer it.</summary>
    public GossipMessage.Ping Ask(Signal.ProbeAsked asked, ulong token)
    {
        if (_asked is null)
        {
            _asked = asked;
            _firstToken = token;
        }

        return new(token);
    }

    /// <summary>Returns null if the pong answers another ping.</summary>
    public ProbeAnswer? Conclude(GossipMessage.Pong pong, Func<TopicId, bool> has, TimeSpan now)
    {
        if (_asked is not { } asked || pong.Token < _firstToken
            || pong.Token == LinkProgress.ProbeToken)
        {
            return null;
        }

        _asked = null;
        _completeSince = pong.Stage < CatchUpStage.Searching ? _completeSince ?? now : null;
        return new(pong.Stage, _completeSince ?? now, asked.Topics.ToDictionary(id => id, has));
    }
}

/// <summary>What a peer has answered to a <see cref="CatchUpProbe"/>.</summary>
/// <param name="Stage">How far it is with its own catch-up.</param>
/// <param name="CompleteSince">See <see cref="MemberCopy.CompleteSince"/>.</param>
/// <param name="Topics">For each topic that was asked about, whether the peer has it.</param>
internal sealed record ProbeAnswer(
    CatchUpStage Stage, TimeSpan CompleteSince, IReadOnlyDictionary<TopicId, bool> Topics);
