using System.CommandLine;
using Gossip.Actors.Platform.Telemetry;
using Gossip.Actors.Protocol.Peers;
using Gossip.AspNetCore.Contracts;
using Gossip.Host.Client;
using Gossip.Host.Output;
using static Gossip.Host.Commands.Inputs;
using static Gossip.Host.Output.Heading;

namespace Gossip.Host.Commands;

/// <summary>
/// <c>gossip peers</c>: lists peers with their reputation; removes, blocks and pardons them.
/// </summary>
internal static class PeersCommand
{
    public static Command Create() => new Command("peers",
        CommandHelp.Of(
            "Lists, blocks or removes peers.",
            "Shows each peer's connection, its state in the Akka cluster, and its penalties. The "
            + "cluster's state can lag, because no node joins or leaves it while a cluster member "
            + "is unreachable. Quarantined peers are used only if there are no others; banned and "
            + "blocked peers are disconnected. CLOCK shows how far the peer's clock is ahead (+) "
            + "or behind (-).",
            "gossip peers"))
    {
        new Command("list", CommandHelp.Of("Lists peers, like gossip peers.", "gossip peers list"))
            .WithWide().Asks<PeersShape>(_ => new(HttpMethod.Get, "/peers"), Print),
        Remove(),
        ForgetApplication(),
        Decide("pardon",
            CommandHelp.Of(
                "Clears a peer's penalties and its ban, but not a block.",
                "gossip peers pardon DID")),
        Decide("block",
            CommandHelp.Of(
                "Disconnects a peer and refuses it until it is unblocked.",
                "The block survives a restart, and does not change the peer's penalties.",
                "gossip peers block DID --reason decommissioned"),
            Option<string?>(
                "--reason", "TEXT", "The reason, which is stored and also sent to the peer.")),
        Decide("unblock", CommandHelp.Of(
            "Lifts a block. The peer's penalties remain.",
            "gossip peers unblock DID")),
    }.WithWide().Asks<PeersShape>(_ => new(HttpMethod.Get, "/peers"), Print);

    private static void Print(PeersShape answer, ClientCall call)
    {
        call.Terminal.Table(answer.Peers,
            ("STATE", p => p.State), ("SINCE", SinceOf), (Unless("CLUSTER", "-"), ClusterOf),
            (Wide("REGION"), p => p.Region ?? "-"), (Unless("ADDRESS", ""), p => p.Address),
            (Unless("ROUTE", "direct"), p => p.ViaDatabase == true ? "database" : "direct"),
            (Wide("TRIES"), p => p.Attempts), (Wide("OK"), p => p.Successes),
            ("CLOCK", ClockText.OffsetOf), (Unless("STANDING", "good"), p => p.Reputation.Standing),
            (Wide("SCORE"), p => $"{p.Reputation.Score:0.#}"), ("NAME", p => NameOf(p, call)),
            (Wide("DID"), p => p.Did ?? "not known yet"), (Wide("LAST ERROR"), p => p.LastError));
        foreach (var peer in answer.Peers.Where(
            p => !call.Terminal.IsWide && p is { IsConnected: false, LastError.Length: > 0 }))
        {
            var name = peer.Did is null ? peer.Address : NameOf(peer, call);
            call.Terminal.PrintItem($"last error of {name}: {peer.LastError}");
        }

        foreach (var peer in answer.Peers.Where(p => p.Reputation.Standing != "good"))
        {
            Explain(peer, call);
        }

        if (answer.Cluster == "none")
        {
            call.Terminal.Print(
                "\nThis node has not joined the Akka cluster yet. Replication does not depend on "
                + "that. If it stays so, run gossip doctor to check the member secret.");
        }

        foreach (var peer in answer.Peers.Where(p => !p.IsConnected && IsUnreachable(p)))
        {
            var id = peer.Address.Length > 0 ? peer.Address : peer.Did ?? "";
            var name = NodeName.Describe(peer.Name, id);
            call.Terminal.Print($"\n{name} has been unreachable since {SinceOf(peer)}\n"
                + "  to remove it permanently: "
                + ShellCommand.Format("gossip peers remove", [id], call.Again));
        }
    }

    private static string NameOf(PeerShape peer, ClientCall call) =>
        call.Names.Find(peer.Did) ?? peer.Name
        ?? (peer.Did is null || call.Terminal.IsWide ? "-" : ShortNames.EndOf(peer.Did));

    /// <summary>Time of the last connection, or since when the cluster misses the peer.</summary>
    private static string SinceOf(PeerShape peer) => Terminal.Time(
        peer.LastSeen != 0 ? peer.LastSeen : peer.Member?.GoneSince ?? 0);

    private static bool IsUnreachable(PeerShape peer) =>
        peer.Member is { GoneSince: not null, Status: not "down" };

    private static string ClusterOf(PeerShape peer) =>
        IsUnreachable(peer) ? "unreachable" : peer.Member?.Status ?? "-";

    private static Command Remove()
    {
        var address = Argument(
            "ADDRESS", "The peer's DID or HOST:PORT, as gossip peers --wide shows it.");
        address.HelpName = "DID|ADDRESS";
        return new Command("remove",
            CommandHelp.Of(
                "Removes a dead node, on all cluster members.",
                "Clears the peer, its partition warning and its entry in the Akka cluster. Only "
                + "nodes that list it in bootstrap keep connecting to it. If it returns, it joins "
                + "as a new cluster member. A new node at the same address replaces the old one "
                + "without this command.",
                "gossip peers remove 10.0.0.3:7700"))
        {
            address,
        }.Asks<RemovedShape>(
            result => new(HttpMethod.Post, Path(result.GetValue(address)!, "remove")),
            removed => $"removed {removed.Address} from the cluster");
    }

    private static Command ForgetApplication()
    {
        var name = Argument("NAME", "An application of the shared database that no longer runs.");
        var force = Flag("--force", "Proceed even if no other application has some of its topics.");
        return new Command("forget-application",
            CommandHelp.Of(
                "Makes a retired application of a shared database leave its topics.",
                "Its limits then no longer keep their messages. This deletes its subscriptions, "
                + "the progress of its groups, the state of its topic actors, and the topics that "
                + "only it has. Stop its instances first, and use a node of another application.",
                "gossip peers forget-application billing"))
        {
            name, force,
        }.Asks<ForgottenShape>(
            result => new(
                HttpMethod.Post,
                $"/applications/{NodeClient.EncodeSegment(result.GetValue(name)!)}/forget"
                + (result.GetValue(force) ? "?force=true" : "")),
            gone => $"forgot application '{gone.Application}', which had "
                + Plural.Of(gone.Topics, "topic"));
    }

    /// <summary>Prints why a peer is restricted, until when, and how to lift it.</summary>
    private static void Explain(PeerShape peer, ClientCall call)
    {
        var reputation = peer.Reputation;
        call.Terminal.Print("");
        call.Terminal.Print(reputation switch
        {
            { Blocked: { } why } =>
                $"{peer.Did} is blocked by the operator: {why}",
            { BannedUntil: { } until } => $"{peer.Did} is banned until {Terminal.Time(until)}:",
            _ => $"{peer.Did} is {reputation.Standing}, score {reputation.Score:0.#}:",
        });
        foreach (var reason in reputation.Reasons)
        {
            call.Terminal.Print($"  {Terminal.Time(reason.Time)}  {reason.Kind ?? "earlier"}  "
                + reason.Evidence);
        }

        call.Terminal.Print(reputation.Blocked is null
            ? $"  to pardon it: gossip peers pardon {peer.Did}{call.Again}"
            : $"  to unblock it: gossip peers unblock {peer.Did}{call.Again}");
    }

    private static string Path(string peer, string verb) =>
        $"/peers/{NodeClient.EncodeSegment(peer)}/{verb}";

    private static Command Decide(
        string verb, string description, Option<string?>? reason = null)
    {
        var did = Argument("DID", "The peer's DID, as gossip peers --wide shows it.");
        var command = new Command(verb, description) { did };
        if (reason is not null)
        {
            command.Options.Add(reason);
        }

        return command.Asks<JudgementShape>(
            result => new(HttpMethod.Post, Path(result.GetValue(did)!, verb))
            {
                Content = reason is not null && result.GetValue(reason) is { } why
                    ? ApiJson.Content(new BlockRequestShape(why))
                    : null,
            },
            judged =>
                $"{judged.Did} is {judged.Decided}; its previous standing was "
                + $"{judged.Before.Standing}, with a score of {judged.Before.Score:0.#}");
    }
}
