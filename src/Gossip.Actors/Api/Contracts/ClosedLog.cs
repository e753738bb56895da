namespace Gossip.Actors.Api.Contracts;

/// <summary>
/// A log that is closed from a slot on, with the proof and the number of entries held here at or
/// after that slot. The proof is null where the topic's policy revoked the rest of the log.
/// </summary>
internal sealed record ClosedLog(
    TopicName Topic, LogId Log, long Slot, ClosureProof? Proof, long Disputed);
