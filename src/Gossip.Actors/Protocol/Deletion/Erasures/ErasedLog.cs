namespace Gossip.Actors.Protocol.Deletion.Erasures;

/// <summary>The erased entries of one log.</summary>
internal readonly record struct ErasedLog(LogId Log, ErasureFingerprint Fingerprint);

/// <summary>The erased entries after the previous range, up to and including a slot.</summary>
internal readonly record struct ErasedRange(long Last, ErasureFingerprint Fingerprint);
