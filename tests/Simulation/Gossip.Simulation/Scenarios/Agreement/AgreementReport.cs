using Gossip.Actors.Entities;
using Gossip.Actors.Features.Entities.Checkpoints;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Access;
using Gossip.Actors.Protocol.Logs.Slots;
using Gossip.Actors.Protocol.Replication;

namespace Gossip.Simulation.Scenarios;

/// <summary>
/// Describes a failed seed: its script, which can be played again, and in comments what came of
/// each operation and what each node holds. A log is named by its author, p for policy or c for
/// content, and a letter that counts the seed's logs: node 2 wrote 2'c-d#3 with its second key.
/// </summary>
internal sealed class AgreementReport(AgreementWorld world)
{
    public static string Of(AgreementWorld world)
    {
        var report = new AgreementReport(world);
        return string.Join('\n',
        [
            .. world.Settings.Lines,
            .. world.Operations.Select(report.Of),
            $"# Written without a receipt above: {report.Automatic()}",
            $"# State at {world.Cluster.Time.Now.TotalMilliseconds:0} ms:",
            .. world.Cluster.Nodes.SelectMany(report.Of),
        ]);
    }

    public string Of(Dot dot) => $"{Of(dot.Log)}#{dot.Seq}";

    public string Of(Permissions rights) => string.Join(", ",
    [
        $"owner {world.NameOf(rights.Owner)}",
        $"keep {rights.Terms?.Keep.TotalSeconds} s or {rights.Terms?.KeepBytes} bytes",
        .. rights.Admitted.OrderBy(i => (i.Under, i.Said.Author)).Select(i =>
            $"{world.NameOf(i.Said.Author)} "
            + (i.Said.Checkpoints ? "checkpoints" : i.Said.Writes ? "writes" : "reads")
            + $" by {Of(world.EntryOf(i.Under.Id).Dot)}"),
        .. rights.Appointed.Select(a =>
            $"{world.NameOf(a.Author)} {(a.MayAct ? "acts as" : "is")} {a.Role}"),
    ]);

    private string Of(LogId log)
    {
        var logs = world.Written.DistinctBy(entry => entry.Header.Log).ToList();
        var index = logs.FindIndex(entry => entry.Header.Log == log);
        var kind = index < 0 || logs[index].Header.IsPolicy ? 'p' : 'c';
        return $"{world.NameOf(log.Author)}{kind}-{(char)('a' + (Math.Max(0, index) % 26))}";
    }

    /// <summary>Entries that nodes wrote by themselves: checkpoints and their acknowledgements.
    /// </summary>
    private string Automatic() => string.Join(' ', world.Written
        .Except(world.Operations.SelectMany(operation => operation.Entries)).Skip(1)
        .Select(entry => Of(entry.Dot)));

    private string Of(Operation operation) =>
        (operation.Refusal ?? string.Join(' ', operation.Entries.Select(e => Of(e.Dot))))
            is { Length: > 0 } outcome
            ? $"{operation.Line,-44} # {outcome}"
            : operation.Line;

    private IEnumerable<string> Of(SimulatedNode node)
    {
        var topic = new TopicState(node.Load(world.Topic));
        if (topic.Logs.Count == 0)
        {
            yield break;
        }

        yield return $"# node {world.NameOf(node.Did)}: {Of(topic.Permissions)}";
        yield return $"#   {string.Join("; ", topic.Logs.Values.Select(log => Of(node, log)))}";
        if (world.Entities[node.Number] is { IsAttached: true } entities)
        {
            yield return $"#   entities: {entities.Show().Labels} {entities.Problem} "
                + $"checkpoint {Of(entities.Checkpoint, topic)}";
        }
    }

    private string Of(Checkpoint checkpoint, TopicState topic) =>
        (checkpoint.IsWithdrawn ? "(withdrawn) " : "") + string.Join(' ',
            from log in topic.Logs.Keys
            let slots = checkpoint.Frontier.Logs.GetValueOrDefault(EventId.LogOf(log))
            where slots is not null
            select $"{Of(log)} {slots}");

    private string Of(SimulatedNode node, LogState log)
    {
        var erased = world.Written
            .Where(e => e.Header.Log == log.Log && node.Find(e.Id) is { IsErased: true })
            .Select(entry => entry.Header.Seq).ToArray();
        var waitsFor = node.Record.Deliveries.GetValueOrDefault(world.Topic.Id)?.Blocked
            .FirstOrDefault(blocked => blocked.Entry.Log == log.Log);
        return $"{Of(log.Log)} {log.Held}"
            + (log.FloorMax > 1 ? $" floor {log.Floor}" : "")
            + (log.Lost.IsEmpty ? "" : $" lost {log.Lost}")
            + (erased.Length == 0 ? "" : $" erased {string.Join(',', erased)}")
            + (log.Closure is { } closure
                ? $" {(closure.Proof.IsEnd ? "ended" : "forked")} at {closure.Slot}"
                : "")
            + (log.PolicyEnd < long.MaxValue ? $" revoked at {log.PolicyEnd}" : "")
            + (waitsFor is null ? "" : $" #{waitsFor.Entry.Seq} waits for {Of(waitsFor.WaitsFor)}");
    }
}
