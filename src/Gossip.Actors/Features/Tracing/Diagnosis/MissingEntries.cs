using Gossip.Actors.Diagnosis;

namespace Gossip.Actors.Features.Tracing.Diagnosis;

/// <summary>Entries of one log that a node lacks, and why it lacks the first of them.</summary>
internal sealed record MissingEntries(LogId Log, IntervalSet Slots, EntryDiagnosis Diagnosis);
