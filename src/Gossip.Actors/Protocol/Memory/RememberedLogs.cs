using System.Collections.Immutable;

namespace Gossip.Actors.Protocol.Memory;

/// <summary>The logs of a memory topic that this node has not forgotten.</summary>
/// <param name="Beginnings">
/// For each log, the number of slots that were gone before this node delivered anything of it.
/// </param>
/// <param name="Period">No entry is kept for longer than this.</param>
internal sealed record RememberedLogs(ImmutableDictionary<LogId, long> Beginnings, TimeSpan Period);
