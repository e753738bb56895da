using System.CommandLine;
using Gossip.AspNetCore.Contracts;
using Gossip.Host.Client;
using Gossip.Host.Contracts;
using Gossip.Host.Output;
using static Gossip.Host.Commands.Inputs;

namespace Gossip.Host.Commands;

/// <summary><c>gossip entity</c>: shows a replicated entity, and how it came about.</summary>
internal static class EntityCliCommand
{
    public static Command Create()
    {
        var topic = Argument("TOPIC", "The topic that contains the entity's events.");
        var type = Argument("TYPE", "The name of the entity type; kv for the values of gossip kv.");
        var id = Argument("ID", "The entity's id.");
        var diff = Option<string?>("--diff", "URL",
            "Compare with the node at this URL, using the same token. Exits with 1 if they "
            + "differ.");
        return new Command("entity",
            CommandHelp.Of(
                "Shows the state and events of a replicated entity.",
                "Lists the newest events with their authors, and marks those that were written "
                + "concurrently. Nodes with equal events show equal digests.",
                "gossip entity settings kv theme"))
        {
            topic, type, id, diff,
        }.WithWide().Asks(async call =>
        {
            var path = NodeClient.Path(
                call.Result.GetValue(topic)!,
                $"/entities/{NodeClient.EncodeSegment(call.Result.GetValue(type)!)}"
                + $"/{NodeClient.EncodeSegment(call.Result.GetValue(id)!)}");
            if (call.Result.GetValue(diff) is { } api)
            {
                return await CompareAsync(call, path, api);
            }

            await call.ShowAsync<EntityShape>(new(HttpMethod.Get, path), e => Print(e, call));
            return ExitCode.Done;
        });
    }

    private static async Task<int> CompareAsync(ClientCall call, string path, string api)
    {
        using var peer = call.ConnectTo(api);
        var (here, there) = (await GetAsync(call.Node), await GetAsync(peer));
        var (events, state) = (
            here.EventsDigest == there.EventsDigest, here.StateDigest == there.StateDigest);
        var verdict = !events
                ? $"not in sync yet: {Plural.Of(here.Changes, "change")} on this node, "
                    + $"{there.Changes} on the other"
            : state ? $"equal: {Plural.Of(here.Changes, "change")}"
            : "diverged: the same events give different states. Unless a checkpoint is still being "
                + "replicated, Apply is not a pure function, or the nodes run different versions "
                + "of it";
        call.Terminal.Print(call.Terminal.IsJson
            ? CommandJson.Text(new EntityDiffShape(events, state, verdict))
            : verdict);
        return events && state ? ExitCode.Done : ExitCode.Failed;

        async Task<EntityShape> GetAsync(NodeClient node) => NodeClient.Parse<EntityShape>(
            await node.SendAsync(new(HttpMethod.Get, path), call.Stop));
    }

    private static void Print(EntityShape entity, ClientCall call)
    {
        var terminal = call.Terminal;
        terminal.Print(entity.State.ToJsonString());
        terminal.Print(
            $"{Plural.Of(entity.Changes, "change")}, events {entity.EventsDigest[..16]}, state "
            + $"{entity.StateDigest[..16]}");
        if (entity.Failure is { } failure)
        {
            terminal.Note($"an event cannot be applied and has no effect: {failure}");
        }

        if (entity.NewerEvents)
        {
            terminal.Note("the entity has events of a newer version, which this node ignores");
        }

        terminal.Table(entity.Newest,
            ("TIME", c => Terminal.Time(c.Time)), ("AUTHOR", c => call.Names.Node(c.Author)),
            ("CONCURRENT", c => c.Concurrent ? "yes" : ""),
            ("EVENTS", c => c.Events.ToJsonString()));
    }
}
