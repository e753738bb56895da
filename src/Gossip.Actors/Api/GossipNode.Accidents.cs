namespace Gossip.Actors;

/// <summary>What an operator does after a restore, a revocation or a wrong clock.</summary>
public sealed partial class GossipNode
{
    /// <summary>Lists withdrawn messages, publishes them again, or discards them.</summary>
    public WithdrawnMessages Withdrawn => new(this, _features.Withdrawals);

    /// <summary>Whether this node doubts its system clock, and how it corrects it.</summary>
    public ClockStatus Clock
    {
        get
        {
            var verdict = _node.Context.Clock.Judge();
            return new(
                verdict.IsInDoubt, TimeSpan.FromMilliseconds(verdict.Error),
                TimeSpan.FromMilliseconds(verdict.Uncertainty));
        }
    }

    internal NodeClock NodeClock => _node.Context.Clock;

    internal RollbackWatch Rollbacks => _node.Frame.Rollbacks;

    internal ActionGates Gates => _node.Gates;

    /// <summary>
    /// Declares that this node's clock is right, although it has jumped or its peers disagree. The
    /// node then trusts it until it jumps again, or until peers disagree after a restart.
    /// </summary>
    /// <returns>Whether the node had doubted its clock.</returns>
    public bool ConfirmClock() => _node.Context.Clock.Confirm();
}
