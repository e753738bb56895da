using System.CommandLine;
using System.Text.Json;
using Gossip.Actors.Node.Frame.Problems;
using Gossip.AspNetCore.Contracts;
using Gossip.Host.Contracts;
using Gossip.Host.Output;
using static Gossip.Host.Commands.Inputs;

namespace Gossip.Host.Commands;

/// <summary><c>gossip status</c>: shows the state of a node. Exit 1 when it is not ready.</summary>
internal static class StatusCommand
{
    public static Command Create()
    {
        var actors = Flag("--actors", "Show the tree of the node's Akka actors instead.");
        return new Command("status",
            CommandHelp.Of(
                "Shows a node's identity, readiness, problems and counters.",
                "Exits with 1 if the node is not ready. For a database, it lists the instances.",
                "gossip status"))
        {
            actors,
        }.WithWide().Asks(async call =>
        {
            if (call.Result.GetValue(actors))
            {
                await call.ShowAsync<ActorTreeShape>(
                    new(HttpMethod.Get, "/status/actors"), tree => Print(tree, call.Terminal));
                return ExitCode.Done;
            }

            if (call.Database is { } database)
            {
                Print(database, call.Terminal);
                return ExitCode.Done;
            }

            var version = call.Terminal.IsJson
                ? null
                : await call.Node.SendAsync<VersionShape>(
                    new(HttpMethod.Get, "/version"), call.Stop);
            var status = await call.ShowAsync<StatusShape>(
                new(HttpMethod.Get, "/status"), status => Print(status, version!, call));
            return status.NotReady.Length == 0 ? ExitCode.Done : ExitCode.Failed;
        });
    }

    private static void Print(DatabaseShape database, Terminal terminal)
    {
        if (terminal.IsJson)
        {
            terminal.Print(JsonSerializer.Serialize(database, DashboardJson.Shared.DatabaseShape));
            return;
        }

        terminal.Print($"database {database.Name}\nnetwork  {database.Network}\n");
        terminal.Table(
            database.Seats, ("SEAT", seat => seat.Id), ("APPLICATION", seat => seat.Application),
            ("STATE", seat => seat.State), ("ADDRESS", seat => seat.Address ?? "-"));
    }

    /// <summary>Prints actors below their parents, with waiting messages and faults.</summary>
    private static void Print(ActorTreeShape tree, Terminal terminal)
    {
        string[] above = [];
        foreach (var actor in tree.Actors)
        {
            var path = actor.Path.Split('/', StringSplitOptions.RemoveEmptyEntries);
            var shared = path.Zip(above).TakeWhile(pair => pair.First == pair.Second).Count();
            for (var depth = shared; depth < path.Length - 1; depth++)
            {
                terminal.Print($"{new string(' ', 2 * depth)}{path[depth]}");
            }

            terminal.Print($"{new string(' ', 2 * (path.Length - 1))}{path[^1]}"
                + (actor.Waiting > 0 ? $"  {actor.Waiting} waiting" : "")
                + (actor.Fault is { } fault ? $"  restarts: {fault}" : ""));
            above = path;
        }
    }

    /// <summary>Describes another process that runs with this node's key, and what to do.</summary>
    private static string Text(TwinShape twin)
    {
        var where = twin.Log is { } log
            ? $", and writes to the log {log}"
            : $" at {twin.Address}, {(twin.Connected ? "connected" : "disconnected")}";
        return $"another process is using this node's key{where}; first seen "
            + $"{Terminal.Time(twin.FirstSeen)}, last seen {Terminal.Time(twin.LastSeen)}. Stop "
            + "one of them, or give it its own data directory";
    }

    private static string Text(StartStageShape[] stages) =>
        $"{stages.Sum(stage => stage.Milliseconds)} ms: "
        + string.Join(", ", stages.Select(stage => $"{stage.Stage} {stage.Milliseconds}"));

    private static string Text(UnsentShape unsent) => unsent.Messages == 0
        ? "none"
        : $"{Plural.Of(unsent.Messages, "message")} that the hub lacks, the oldest from "
            + $"{TimeSpan.FromSeconds(unsent.AgeSeconds):c} ago";

    /// <summary>A warning that lasts also becomes a problem, which is printed instead.</summary>
    private static IEnumerable<string> ListAccessWarnings(StatusShape status) =>
        status.AccessWarnings
            .Except(status.Problems.Select(each => $"{each.Message} {each.Remedy}"));

    private static void Print(StatusShape status, VersionShape version, ClientCall call)
    {
        var (terminal, names) = (call.Terminal, call.Names);
        var ready = status.NotReady.Length == 0
            ? "yes"
            : $"no: {string.Join("; ", status.NotReady)}";
        string[] lines =
        [
            $"did      {status.Did}",
            .. (status.Name ?? names.Find(status.Did)) is { } name
                ? [$"name     {name}"]
                : Array.Empty<string>(),
            $"version  {version.Version}",
            $"network  {status.Network}",
            $"region   {status.Region ?? "none"}",
            $"listen   {status.Address ?? "none (outbound connections only)"}",
            $"store    {status.Store}",
            $"uptime   {TimeSpan.FromSeconds(status.UptimeMilliseconds / 1000):c}",
            $"start    {Text(status.StartStages)}",
            $"peers    {status.PeersConnected} connected",
            $"cluster  {status.Cluster}",
            .. status.Unsent is { } unsent ? [$"unsent   {Text(unsent)}"] : Array.Empty<string>(),
            .. status.Partitions.Select(apart =>
                $"peer     {apart.Did}"
                + ((names.Find(apart.Did) ?? apart.Name) is { } known ? $" ({known}) " : " ")
                + $"unreachable since {Terminal.Time(apart.SilentSince)}"
                + (apart.IsBack
                    ? ", now reconnected but not in sync yet; to sync now, run: gossip sync"
                    : "; the peer or the network is down; for details, run: gossip peers")),
            .. status.Twins.Select(twin => $"twin     {Text(twin)}"),
            .. status.ForgettingSuspended is { } reason
                ? [$"warning  retention by age is suspended: {reason}"]
                : Array.Empty<string>(),
            .. status.PeerWarnings.Select(warning => $"warning  {warning}"),
            .. ListAccessWarnings(status).Select(warning => $"access   {warning}"),
            .. (status.Actors ?? []).Select(actor =>
                $"actor    {names.Topic(actor.Topic)}/{actor.Name} {actor.State}, lag {actor.Lag}"
                + LagText.Suffix(actor)),
            .. status.AbsentActors.Select(
                actor => $"actor    {actor} has stored data but was not started"),
            .. (status.Subscriptions ?? []).Select(reader =>
                $"reader   {names.Topic(reader.Topic)}/{reader.Name} lag {reader.Lag}"
                + LagText.Suffix(reader)),
            .. ProblemText.Describe(status.Problems.Select(problem => problem.ToProblem()))
                .Select(problem => $"degraded {problem}"),
            .. ProblemText.Describe((status.Notices ?? []).Select(notice => notice.ToProblem()))
                .Select(notice => $"notice   {notice}"),
            $"ready    {ready}",
            .. status.Counters.Where(counter => counter.Value != 0)
                .Select(counter => $"count    {counter.Key} {counter.Value}"),
            .. status.RecentRefusals.Select(refusal => $"refused  {refusal}"),
        ];
        terminal.Print(string.Join('\n', lines));
    }
}
