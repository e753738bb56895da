namespace Gossip.Actors.Protocol.AntiEntropy.Sets;

/// <summary>What one side does next.</summary>
/// <param name="Message">To be sent, even with an outcome. Empty: nothing.</param>
/// <param name="Outcome">Null: the exchange goes on. Else it is over for this side.</param>
internal readonly record struct ReconciliationStep(
    ReadOnlyMemory<byte> Message, ReconciliationOutcome? Outcome = null);
