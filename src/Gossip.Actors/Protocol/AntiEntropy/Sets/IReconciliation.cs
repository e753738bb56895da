namespace Gossip.Actors.Protocol.AntiEntropy.Sets;

/// <summary>
/// One side of one exchange. The initiator begins; from then on each side answers each message
/// with one message, until a step has an outcome. Both sides get one.
/// </summary>
internal interface IReconciliation
{
    /// <summary>The first message of the initiator.</summary>
    ReconciliationStep Begin();

    /// <summary>
    /// Answers a message of the other side. Any bytes may be given: what no honest node sends ends
    /// in <see cref="ReconciliationOutcome.TooDifferent"/>.
    /// </summary>
    ReconciliationStep Take(ReadOnlySpan<byte> message);
}
