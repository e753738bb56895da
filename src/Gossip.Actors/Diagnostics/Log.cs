using Gossip.Actors.Protocol;
using Microsoft.Extensions.Logging;

namespace Gossip.Actors.Diagnostics;

/// <summary>All log messages of a node.</summary>
internal static partial class Log
{
    [LoggerMessage(LogLevel.Information, "{did} listens on {address}, keeps entries in {store}")]
    public static partial void NodeStarted(
        this ILogger logger, string did, string address, string store);

    [LoggerMessage(LogLevel.Information, "starting: {carried} of {all} topics")]
    public static partial void Starting(this ILogger logger, int carried, int all);

    [LoggerMessage(
        LogLevel.Error, "no peer can connect to {address}, which is tried again: {reason}")]
    public static partial void NotListening(this ILogger logger, string address, string? reason);

    [LoggerMessage(LogLevel.Information, "peers can connect to {address} now")]
    public static partial void Listening(this ILogger logger, string address);

    [LoggerMessage(LogLevel.Warning, "{source} looks for peers again in a while: {reason}")]
    public static partial void PeerSourceFailed(this ILogger logger, string source, string reason);

    [LoggerMessage(LogLevel.Information, "stopped: {reason}")]
    public static partial void NodeStopped(this ILogger logger, string reason);

    [LoggerMessage(LogLevel.Warning,
        "the cluster removed this node, though it runs; it exchanges entries all the same")]
    public static partial void RemovedFromCluster(this ILogger logger);

    [LoggerMessage(LogLevel.Warning,
        "The member {member} is in another Akka cluster, which this node can join only after a "
        + "restart. Replication is not affected.")]
    public static partial void InSecondCluster(this ILogger logger, string member);

    [LoggerMessage(LogLevel.Warning,
        "Messages are published without these members of {type}: {members}. Mark a field with "
        + "[JsonInclude], list a derived type in [JsonDerivedType] on its base type, or mark the "
        + "member with [JsonIgnore] if it is not needed.")]
    public static partial void MembersLeftOut(this ILogger logger, string type, string members);

    [LoggerMessage(LogLevel.Warning, "{actor} failed and restarts in a moment: {reason}")]
    public static partial void ActorFailed(
        this ILogger logger, string actor, string reason, Exception? fault);

    [LoggerMessage(LogLevel.Debug, "refused ({code}): {detail}")]
    public static partial void Refused(this ILogger logger, string code, string detail);

    [LoggerMessage(LogLevel.Warning,
        "the data directory has entries and no {file}: the node is somebody new, without the old "
        + "one's rights; to go on as before, stop it and put the old {file} back")]
    public static partial void KeyLost(this ILogger logger, string file);

    [LoggerMessage(LogLevel.Warning, "{warning}")]
    public static partial void KeyFileNeedsAttention(this ILogger logger, string warning);

    [LoggerMessage(LogLevel.Warning, "{warning}")]
    public static partial void TopicNameAmbiguous(this ILogger logger, string warning);

    [LoggerMessage(
        LogLevel.Warning,
        "{reason} The node fetches missing entries from its peers, writes to new logs, and gives "
        + "new entries much higher positions, so that no number is used twice.")]
    public static partial void StoreMoved(this ILogger logger, string reason);

    /// <summary>Logs that a file was removed or replaced; null: all files are back.</summary>
    public static void FilesChanged(this ILogger logger, string? fault)
    {
        if (fault is null)
        {
            logger.FilesBack();
        }
        else
        {
            logger.FileLost(fault);
        }
    }

    [LoggerMessage(LogLevel.Error, "{fault}")]
    private static partial void FileLost(this ILogger logger, string fault);

    [LoggerMessage(LogLevel.Information, "All files of the data directory are in place again.")]
    private static partial void FilesBack(this ILogger logger);

    /// <summary>Logs the events about logs and peers that a person may have to check.</summary>
    public static void Happened(this ILogger logger, NodeEvent happened)
    {
        switch (happened)
        {
            case NodeEvent.PeerAdded(var peer, var address):
                logger.PeerAdded(peer.ToString(), address);
                break;
            case NodeEvent.PeerRemoved(var peer, var address, var reason):
                logger.PeerRemoved(peer.ToString(), address, reason);
                break;
            case NodeEvent.DialFailed(var address, var reason):
                logger.DialFailed(address, reason);
                break;
            case NodeEvent.Closed(_, { Proof.IsEnd: true } closure, _):
                logger.LogEnded(closure.Proof.First.Header.Log.ToString(), closure.Slot);
                break;
            case NodeEvent.Closed(_, var closure, _):
                logger.LogForked(closure.Proof.First.Header.Log.ToString(), closure.Slot);
                break;
            case NodeEvent.KeyReplaced(var old, var next):
                logger.KeyReplaced(old.ToString(), next.ToString());
                break;
            case NodeEvent.Reopened(var topic, var log, var from):
                logger.LogReopened(topic.Value, log.ToString(), from);
                break;
            case NodeEvent.Revoked(var topic, var log, var from, _):
                logger.LogRevoked(topic.ToString(), log.ToString(), from);
                break;
            case NodeEvent.PartitionSuspected(var peer, _):
                logger.PartitionSuspected(peer.ToString());
                break;
            case NodeEvent.PartitionHealed(var peer, var after):
                logger.PartitionHealed(peer.ToString(), after.TotalSeconds);
                break;
            case NodeEvent.PeerJudged(var peer, var standing, var reason):
                logger.PeerJudged(peer.ToString(), standing, reason);
                break;
            case NodeEvent.ForgettingSuspended(var reason):
                logger.ForgettingSuspended(reason);
                break;
            case NodeEvent.TwinSeen({ Log: { } log }):
                logger.TwinWrites(log.ToString());
                break;
            case NodeEvent.TwinSeen(var twin):
                logger.TwinMet(twin.Address);
                break;
        }
    }

    [LoggerMessage(
        LogLevel.Error,
        "topic actor {name} of {topic} is parked at {position}: gossip actor resume [--skip]")]
    public static partial void TopicActorParked(
        this ILogger logger, string name, string topic, long? position, Exception fault);

    [LoggerMessage(LogLevel.Warning, "topic actor {name} failed and restarts in a moment")]
    public static partial void TopicActorFailed(
        this ILogger logger, string name, Exception fault);

    [LoggerMessage(
        LogLevel.Warning, "topic actor {name} is replayed without its snapshot: {reason}")]
    public static partial void ActorReplays(this ILogger logger, string name, string reason);

    [LoggerMessage(
        LogLevel.Warning,
        "topic actor {name} has stored data but was not started. If it was renamed, give it its "
        + "former name: under a new name it starts without its state and publishes its output "
        + "again")]
    public static partial void ActorAbsent(this ILogger logger, string name);

    [LoggerMessage(
        LogLevel.Warning,
        "topic {topic} has not caught up with its peers since the store was restored or replaced "
        + "(times.key-recovery-timeout). Publishes continue; a key that is only in entries at "
        + "those peers is not recognized until they arrive")]
    public static partial void KeysNotRecovered(this ILogger logger, string topic);

    [LoggerMessage(
        LogLevel.Information,
        "topic actor {name} continues from its snapshot of Gossip 228347b at position {position}")]
    public static partial void FormerStateRestored(this ILogger logger, string name, long position);

    [LoggerMessage(
        LogLevel.Warning,
        "topic actor {name} misses {count} entries: retention removed them before it came; the "
        + "oldest left is at {oldest}")]
    public static partial void ActorMisses(
        this ILogger logger, string name, long count, long oldest);

    [LoggerMessage(
        LogLevel.Warning, "the snapshot of {name} is not kept, a restart replays more: {reason}")]
    public static partial void SnapshotFailed(this ILogger logger, string name, string reason);

    [LoggerMessage(LogLevel.Warning, "the gate of {topic} is tried again in a moment: {reason}")]
    public static partial void GateStuck(this ILogger logger, string topic, string reason);

    [LoggerMessage(
        LogLevel.Warning, "a ban or its end is not kept, the next start may not know: {reason}")]
    public static partial void ExclusionNotKept(this ILogger logger, string reason);

    [LoggerMessage(LogLevel.Warning, "{peer} at {address} is refused because it {advice}")]
    public static partial void FirstReleaseRefused(
        this ILogger logger, Did peer, string address, string advice);

    [LoggerMessage(
        LogLevel.Information,
        "the ban of {peer} is dropped: the first release of Gossip (commit 228347b) imposed "
        + "such bans when it mistook the greeting of a later release for abuse")]
    public static partial void FirstReleaseBanDropped(this ILogger logger, Did peer);

    [LoggerMessage(LogLevel.Information, "connected to {peer} at {address}")]
    private static partial void PeerAdded(this ILogger logger, string peer, string address);

    [LoggerMessage(LogLevel.Information, "disconnected from {peer} at {address}: {reason}")]
    private static partial void PeerRemoved(
        this ILogger logger, string peer, string address, string reason);

    [LoggerMessage(
        LogLevel.Information, "cannot connect to {address}, which is tried again: {reason}")]
    private static partial void DialFailed(this ILogger logger, string address, string reason);

    [LoggerMessage(LogLevel.Warning, "{peer} stands {standing} from now on: {reason}")]
    private static partial void PeerJudged(
        this ILogger logger, string peer, ReputationLevel standing, string reason);

    [LoggerMessage(LogLevel.Warning, "a log is closed at {slot}: {log} has two histories")]
    private static partial void LogForked(this ILogger logger, string log, long slot);

    [LoggerMessage(LogLevel.Warning, "the key of {old} is rotated: restart it to be {next}")]
    private static partial void KeyReplaced(this ILogger logger, string old, string next);

    [LoggerMessage(
        LogLevel.Information, "the policy of {topic} takes away {log} from slot {slot} on")]
    private static partial void LogRevoked(
        this ILogger logger, string topic, string log, long slot);

    [LoggerMessage(
        LogLevel.Information,
        "a revocation in {topic} is void: {log} counts again from slot {slot}")]
    private static partial void LogReopened(
        this ILogger logger, string topic, string log, long slot);

    [LoggerMessage(LogLevel.Warning, "nothing is forgotten for its age: {reason}")]
    private static partial void ForgettingSuspended(this ILogger logger, string reason);

    [LoggerMessage(
        LogLevel.Warning,
        "the erased payloads of entry {entry} in {topic} were restored from a peer, because the "
        + "successor that erased them is no longer the owner; erase the entry again if they must "
        + "not be kept")]
    public static partial void PayloadsRestored(
        this ILogger logger, EntryId entry, TopicName topic);

    [LoggerMessage(LogLevel.Error, "{damage}")]
    public static partial void EntryDamaged(this ILogger logger, string damage);

    [LoggerMessage(LogLevel.Information, "{entry} is intact again")]
    public static partial void EntryRepaired(this ILogger logger, Dot entry);

    [LoggerMessage(LogLevel.Information, "{log} was ended by its author before {slot}")]
    private static partial void LogEnded(this ILogger logger, string log, long slot);

    [LoggerMessage(LogLevel.Warning, "{peer} has been silent for long: a partition, or it is down")]
    private static partial void PartitionSuspected(this ILogger logger, string peer);

    [LoggerMessage(
        LogLevel.Warning,
        "another process runs with this node's key, at {address}: both go on, in logs of their "
        + "own; give each node a key of its own")]
    private static partial void TwinMet(this ILogger logger, string address);

    [LoggerMessage(
        LogLevel.Warning,
        "another process runs with this node's key: it writes {log}; give each node a key of its "
        + "own")]
    private static partial void TwinWrites(this ILogger logger, string log);

    [LoggerMessage(LogLevel.Information, "{peer} holds the same again, after {seconds} s apart")]
    private static partial void PartitionHealed(
        this ILogger logger, string peer, double seconds);
}
