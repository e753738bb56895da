using Microsoft.Extensions.Logging;

namespace Gossip.Actors.Platform.Telemetry;

/// <summary>All log messages of a node.</summary>
internal static partial class Log
{
    [LoggerMessage(100, LogLevel.Information,
        "Node {did} listens on {address} and stores entries in {store}.")]
    public static partial void NodeStarted(
        this ILogger logger, string did, string address, string store);

    [LoggerMessage(101, LogLevel.Information,
        "The node is starting and has opened {carried} of {all} topics.")]
    public static partial void Starting(this ILogger logger, int carried, int all);

    [LoggerMessage(102, LogLevel.Information, "The node stopped {reason}.")]
    public static partial void NodeStopped(this ILogger logger, string reason);

    [LoggerMessage(103, LogLevel.Warning,
        "The Akka cluster removed this node while it was running. Replication continues, although "
        + "connections may pause for some seconds. Restart the node to join the cluster again.")]
    public static partial void RemovedFromCluster(this ILogger logger);

    [LoggerMessage(104, LogLevel.Warning,
        "The cluster member {member} is in another Akka cluster, which this node can join only "
        + "after a restart. Replication continues, although connections may pause for some "
        + "seconds. If the nodes need no Akka cluster, set cluster to false.")]
    public static partial void InSecondCluster(this ILogger logger, string member);

    [LoggerMessage(106, LogLevel.Warning, "{actor} failed and will restart shortly: {reason}")]
    public static partial void ActorFailed(
        this ILogger logger, string actor, string reason, Exception? fault);

    [LoggerMessage(107, LogLevel.Debug, "refused ({code}): {detail}")]
    public static partial void Refused(this ILogger logger, string code, string detail);

    [LoggerMessage(109, LogLevel.Warning, "{warning}")]
    public static partial void KeyFileNeedsAttention(this ILogger logger, string warning);

    [LoggerMessage(1191, LogLevel.Warning, "{mistake}.")]
    public static partial void MistakeExcused(this ILogger logger, string mistake);

    [LoggerMessage(110, LogLevel.Warning, "{warning}")]
    public static partial void TopicNameAmbiguous(this ILogger logger, string warning);

    [LoggerMessage(
        111, LogLevel.Warning,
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

    [LoggerMessage(112, LogLevel.Error, "{fault}")]
    private static partial void FileLost(this ILogger logger, string fault);

    [LoggerMessage(113, LogLevel.Information,
        "All files of the data directory are in place again.")]
    private static partial void FilesBack(this ILogger logger);

    /// <summary>Logs the events about logs and peers that a person may have to check.</summary>
    public static void Happened(this ILogger logger, NodeEvent happened)
    {
        switch (happened)
        {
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
        114, LogLevel.Error,
        "Topic actor {name} of {topic} is parked at position {position}. To continue, run: gossip "
        + "actor resume [--skip]")]
    public static partial void TopicActorParked(
        this ILogger logger, string name, string topic, long? position, Exception fault);

    [LoggerMessage(115, LogLevel.Warning, "Topic actor {name} failed and will restart shortly.")]
    public static partial void TopicActorFailed(
        this ILogger logger, string name, Exception fault);

    [LoggerMessage(
        116, LogLevel.Warning, "Topic actor {name} is replayed without its snapshot: {reason}")]
    public static partial void ActorReplays(this ILogger logger, string name, string reason);

    [LoggerMessage(
        117, LogLevel.Warning,
        "Topic actor {name} has stored data but was not started. If it was renamed, give it its "
        + "former name: under a new name it starts without its state and publishes its output "
        + "again.")]
    public static partial void ActorAbsent(this ILogger logger, string name);

    [LoggerMessage(
        118, LogLevel.Warning,
        "Topic {topic} has not caught up with its peers since the store was restored or replaced "
        + "(times.key-recovery-timeout). Publishes continue, but an idempotency key that only "
        + "those peers have is not recognized until their entries arrive.")]
    public static partial void KeysNotRecovered(this ILogger logger, string topic);

    [LoggerMessage(
        119, LogLevel.Information,
        "Topic actor {name} continues from its snapshot of Gossip 228347b at position {position}.")]
    public static partial void FormerStateRestored(this ILogger logger, string name, long position);

    [LoggerMessage(
        120, LogLevel.Warning,
        "Topic actor {name} missed entries that retention deleted before it read them (count: "
        + "{count}). The oldest remaining entry is at position {oldest}.")]
    public static partial void ActorMisses(
        this ILogger logger, string name, long count, long oldest);

    [LoggerMessage(
        121, LogLevel.Warning,
        "The snapshot of topic actor {name} was not saved, so a restart will replay more entries: "
        + "{reason}")]
    public static partial void SnapshotFailed(this ILogger logger, string name, string reason);

    [LoggerMessage(122, LogLevel.Warning,
        "Trust-based access to {topic} could not be updated and will be retried: {reason}")]
    public static partial void GateStuck(this ILogger logger, string topic, string reason);

    [LoggerMessage(
        123, LogLevel.Warning,
        "A change to the list of bans was not saved and may be lost at the next start: {reason}")]
    public static partial void ExclusionNotKept(this ILogger logger, string reason);

    [LoggerMessage(
        126, LogLevel.Information, "Cannot connect to {address} and will keep trying: {reason}")]
    private static partial void DialFailed(this ILogger logger, string address, string reason);

    [LoggerMessage(127, LogLevel.Warning,
        "A log was closed at slot {slot} because it forked: {log} has two histories.")]
    private static partial void LogForked(this ILogger logger, string log, long slot);

    [LoggerMessage(128, LogLevel.Warning,
        "The node key of {old} was rotated. Restart the node to run as {next}.")]
    private static partial void KeyReplaced(this ILogger logger, string old, string next);

    [LoggerMessage(
        129, LogLevel.Information,
        "The policy of {topic} withdraws the entries of {log} from slot {slot}.")]
    private static partial void LogRevoked(
        this ILogger logger, string topic, string log, long slot);

    [LoggerMessage(
        130, LogLevel.Information,
        "A revocation in {topic} is void, so {log} counts again from slot {slot}.")]
    private static partial void LogReopened(
        this ILogger logger, string topic, string log, long slot);

    [LoggerMessage(131, LogLevel.Warning, "Retention by age is suspended: {reason}")]
    private static partial void ForgettingSuspended(this ILogger logger, string reason);

    [LoggerMessage(
        132, LogLevel.Warning,
        "The erased messages of entry {entry} in {topic} were restored from a peer, because the "
        + "successor that erased them is no longer the owner. Erase the entry again if they must "
        + "not be kept.")]
    public static partial void PayloadsRestored(
        this ILogger logger, EntryId entry, TopicName topic);

    [LoggerMessage(133, LogLevel.Error, "{damage}")]
    public static partial void EntryDamaged(this ILogger logger, string damage);

    [LoggerMessage(134, LogLevel.Information, "Entry {entry} is intact again.")]
    public static partial void EntryRepaired(this ILogger logger, Dot entry);

    [LoggerMessage(135, LogLevel.Information,
        "Log {log} was ended by its author before slot {slot}.")]
    private static partial void LogEnded(this ILogger logger, string log, long slot);

    [LoggerMessage(1112, LogLevel.Warning,
        "The system clock is behind the times in this node's store ({offset}). Either it is wrong "
        + "now, or it was wrong before. Delays and times to live are counted by this clock.")]
    public static partial void ClockIsBehindStore(this ILogger logger, string offset);

    [LoggerMessage(1114, LogLevel.Information,
        "Took back the topic '{topic}', which this node's key had founded before a restore. Its "
        + "messages and its invitations are fetched from peers.")]
    public static partial void TopicTakenBack(this ILogger logger, TopicName topic);

    [LoggerMessage(1115, LogLevel.Warning,
        "The topic '{topic}' had been founded twice. This node now uses the first one again. The "
        + "second is kept as '{alias}', and its messages are copied into the first.")]
    public static partial void TopicReplaced(this ILogger logger, TopicName topic, TopicName alias);

    [LoggerMessage(1113, LogLevel.Warning, "{warning}")]
    public static partial void OnNetworkFileSystem(this ILogger logger, string warning);

    [LoggerMessage(
        136, LogLevel.Warning,
        "Another process at {address} uses this node's key. Both continue and write to separate "
        + "logs. Give each node its own key.")]
    private static partial void TwinMet(this ILogger logger, string address);

    [LoggerMessage(
        137, LogLevel.Warning,
        "Another process uses this node's key and writes to {log}. Give each node its own key.")]
    private static partial void TwinWrites(this ILogger logger, string log);
}
