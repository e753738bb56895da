using System.CommandLine;
using System.Text;
using Gossip.Actors.Platform.Telemetry;
using Gossip.Actors.Protocol;
using Gossip.AspNetCore.Contracts;
using Gossip.Host.Client;
using Gossip.Host.Output;
using static Gossip.Host.Commands.Inputs;

namespace Gossip.Host.Commands;

/// <summary>
/// <c>gossip topics create, invite, revoke, …</c>: manage topics with an owner, and their members.
/// </summary>
internal static class TopicPolicyCommand
{
    private const string RefHelp =
        "Invited nodes join with the topic's ref, which by itself grants no access.";

    /// <summary>Peers learn from it how far the log went: see GossipRetentionOptions.</summary>
    private const string AlwaysKept = "the last entry of each log is always kept";

    private static readonly Argument<string> Name =
        Argument("NAME", "An owned topic, as label@owner.");

    private static readonly Argument<string> Who =
        Argument("DID", "The other node's DID, as gossip status prints it there.");

    private static readonly Option<string?> Kind = Choice(
        "--kind", "Admit nodes by invitation or by score. Default: private, or unchanged.",
        "private", "trust-gated");

    private static readonly Option<double?> MinTrust =
        Option<double?>(
            "--min-trust", null,
            "In a trust-gated topic, the trust score from 0 to 1 that admits a node.");

    private static readonly Option<double?> Keep =
        Option<double?>(
            "--keep-seconds", null,
            $"How long nodes keep entries, or 0 to keep them forever. However, {AlwaysKept}.");

    private static readonly Option<long?> KeepBytes =
        Option<long?>(
            "--keep-bytes", null,
            $"How many bytes of entries a node keeps, or 0 for no limit. However, {AlwaysKept}.");

    private static readonly Option<string?> Scope = Choice(
        "--scope",
        "Which invited nodes replicate it: all, those in this node's region, or those in its "
        + "cluster. Default: all, or unchanged.",
        "global", "region", "cluster");

    public static IEnumerable<Command> CreateAll() =>
    [
        Create(),
        new Command("policy",
            CommandHelp.Of(
                "Shows an owned topic's members, their rights, and its ref.",
                "gossip topics policy plans@OWNER")) { Name }
            .Asks(HttpMethod.Get, "policy", _ => null),
        Invite(),
        new Command("revoke",
            CommandHelp.Of(
                "Revokes all rights of an invited node.",
                "The entries that this node has received from it stay. Its later entries count on "
                + "no node.",
                "gossip topics revoke plans@OWNER DID")) { Name, Who }
            .Asks(HttpMethod.Post, "revoke",
                result => ApiJson.Content(new RevokeShape(result.GetValue(Who)))),
        new Command("confirm",
            CommandHelp.Of(
                "Confirms an invited node that this node did not know.",
                "Lets this node exchange entries with a peer that it knows only from that "
                + "peer's own copy of the policy. First make sure that it has not been revoked.",
                "gossip topics confirm plans@OWNER DID")) { Name, Who }
            .Asks(HttpMethod.Post, "confirm",
                result => ApiJson.Content(new RevokeShape(result.GetValue(Who)))),
        Appoint(),
        AcceptCheckpoints(),
        new Command("take-over",
            CommandHelp.Of(
                "Makes this node, a successor, the owner of a topic.",
                "It replaces the owner from the last policy entry that it has. If the owner "
                + "revokes this node, even later, the take-over is void.",
                "gossip topics take-over plans@OWNER")) { Name }
            .Asks(HttpMethod.Post, "take-over", _ => null),
        new Command("terms", CommandHelp.Of(
            "Changes the terms of an owned topic.",
            "The terms that you leave out stay as they are.",
            "gossip topics terms plans@OWNER --keep-seconds 2592000"))
        {
            Name, Kind, MinTrust, Keep, KeepBytes, Scope,
        }.Asks(HttpMethod.Put, "terms", result => Terms(result, null)),
    ];

    private static Option<string?> Choice(string name, string description, params string[] values)
    {
        var option = Option<string?>(name, string.Join('|', values), description);
        option.AcceptOnlyFromAmong(values);
        return option;
    }

    private static Command Create()
    {
        var label = Argument("LABEL", "The first part of the topic's name, label@owner.");
        return new Command("create",
            CommandHelp.Of(
                "Creates a topic that this node owns.",
                $"Only the nodes that you invite can read and write it. {RefHelp}",
                "gossip topics create plans"))
        {
            label, Kind, MinTrust, Keep, KeepBytes, Scope,
        }.Asks<CreatedShape>(
            result => new(HttpMethod.Post, "/topics")
            {
                Content = Terms(result, result.GetValue(label)),
            },
            (made, call) => call.Terminal.Print(
                $"created '{made.Topic}'\nref: {made.Ref}\nto invite a node: "
                + ShellCommand.Format("gossip topics invite", [made.Topic, "DID"], call.Again)
                + "\nthen, on that node: "
                + $"{ShellCommand.Format("gossip topics join", [made.Ref])}"));
    }

    private static Command Invite()
    {
        var isReader = Flag("--read-only", "Allow reading only.");
        var entriesMax = Option<long>(
            "--entries-max", null,
                "The most entries that each of its logs may have; 0 for no limit.");
        var address = Option<string?>(
            "--address", null, "The HOST:PORT at which other invited nodes can connect to it.");
        var checkpoints = Flag("--checkpoints",
            "Make it the node that writes the checkpoints of entities.");
        return new Command("invite", CommandHelp.Of(
            "Invites a node to read and write an owned topic.",
            "gossip topics invite plans@OWNER DID"))
        {
            Name, Who, isReader, entriesMax, address, checkpoints,
        }.Asks(HttpMethod.Post, "invite", result => ApiJson.Content(new InviteShape(
            result.GetValue(Who), !result.GetValue(isReader), result.GetValue(entriesMax),
            result.GetValue(address), result.GetValue(checkpoints))));
    }

    private static Command Appoint()
    {
        var role = Argument(
            "ROLE",
                "A delegate can invite and revoke members. A successor can take over the topic.");
        role.AcceptOnlyFromAmong("delegate", "successor");
        return new Command("appoint", CommandHelp.Of(
            "Appoints a delegate or a successor.",
            "gossip topics appoint plans@OWNER DID successor")) { Name, Who, role }
            .Asks(HttpMethod.Post, "appoint", result => ApiJson.Content(
                new AppointShape(result.GetValue(Who), result.GetValue(role))));
    }

    private static Command AcceptCheckpoints()
    {
        var from = Option<string?>(
            "--from", "DID", "The node whose checkpoints you trust, if there are different ones.");
        var skip = Option<string?>(
            "--skip-missing", "TYPE",
            "As a last resort, lets this entity type continue without the old entries that this "
            + "node lacks. Their events then count on no node, unless its checkpoint contains "
            + "them.");
        return new Command("accept-checkpoints",
            CommandHelp.Of(
                "Restores checkpoints that a fork or a revocation has invalidated.",
                "Run it on the owner or the checkpointer. A checkpoint can set any state of an "
                + "entity, so first check with gossip doctor who wrote or offered it.",
                "gossip topics accept-checkpoints plans@OWNER"))
        {
            Name, from, skip,
        }.Asks<CheckpointsShape>(
            result => new(
                HttpMethod.Post, NodeClient.Path(result.GetValue(Name)!, "/accept-checkpoints"))
            {
                Content = ApiJson.Content(
                    new AcceptCheckpointsShape(result.GetValue(from), result.GetValue(skip))),
            },
            answer => string.Join('\n', answer.Checkpoints
                .Select(one =>
                    $"accepted checkpoint {one.Id} of {one.Type} with "
                    + $"{Plural.Of(one.Entities, "entity", "entities")} from {one.Author}")
                .DefaultIfEmpty(
                    "No checkpoint is waiting on this node. An invited node that needs one offers "
                    + "it within a minute after it connects.")));
    }

    private static ByteArrayContent Terms(ParseResult result, string? label) =>
        ApiJson.Content(new CreateShape(
            label, result.GetValue(Kind), result.GetValue(MinTrust), result.GetValue(Keep),
            result.GetValue(KeepBytes), result.GetValue(Scope)));

    /// <summary>Asks a route below the topic's, which answers with the policy.</summary>
    private static Command Asks(
        this Command command, HttpMethod method, string route,
        Func<ParseResult, HttpContent?> content) =>
        command.Asks<PolicyShape>(
            result => new(method, NodeClient.Path(result.GetValue(Name)!, $"/{route}"))
            {
                Content = content(result),
            },
            Text);

    private static string Text(PolicyShape policy)
    {
        var text = new StringBuilder()
            .AppendLine($"topic: {policy.Topic}")
            .AppendLine($"ref:   {policy.Ref}")
            .AppendLine($"kind:  {policy.Kind ?? "unknown"}"
                + (policy.Kind == "trust-gated" ? $", minimum score {policy.MinTrust}" : ""))
            .AppendLine($"owner: {policy.Owner ?? "unknown"}")
            .AppendLine($"keeps: {Kept(policy)}")
            .AppendLine($"scope: {policy.Scope ?? "unknown"}")
            .AppendLine($"here:  {(policy.MayGovern ? "can manage" : "cannot manage")}, "
                + (policy.MayWrite ? "can write" : "cannot write"));
        foreach (var member in policy.Members)
        {
            text.AppendLine($"{member.Right,-10} {member.Did}"
                + (member.EntriesMax > 0
                    ? $", at most {Plural.Entries(member.EntriesMax)} per log" : "")
                + (member.Address.Length > 0 ? $", at {member.Address}" : "")
                + (member.Unconfirmed
                    ? ", unconfirmed: it receives no entries from this node" : ""));
        }

        return text.Append(policy.Problem).ToString().TrimEnd();
    }

    private static bool IsInMemory(PolicyShape policy) =>
        policy.Topic.StartsWith(TopicName.MemoryPrefix, StringComparison.Ordinal);

    private static string Kept(PolicyShape policy) => (policy.KeepSeconds, policy.KeepBytes) switch
    {
        _ when policy.Kind is null => "unknown",
        var (seconds, bytes) when IsInMemory(policy) =>
            "entries only in memory, within each node's limits"
            + (seconds > 0 ? $", for at most {seconds} s" : "")
            + (bytes > 0 ? $", at most {bytes} bytes" : ""),
        (0, 0) => "all entries",
        (var seconds, 0) => $"entries for {seconds} s; {AlwaysKept}",
        (0, var bytes) => $"{bytes} bytes of entries; {AlwaysKept}",
        var (seconds, bytes) => $"entries for {seconds} s, at most {bytes} bytes; {AlwaysKept}",
    };
}
