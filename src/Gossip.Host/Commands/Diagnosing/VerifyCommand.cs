using System.CommandLine;
using Gossip.Actors;
using Gossip.AspNetCore.Contracts;
using Gossip.Host.Client;
using Gossip.Host.Contracts;
using Gossip.Host.Output;
using static Gossip.Host.Commands.Inputs;

namespace Gossip.Host.Commands;

/// <summary>
/// <c>gossip verify</c>: checks every stored entry, and whether peers hold the same. Exit 1 when
/// something is damaged, missing or different.
/// </summary>
internal static class VerifyCommand
{
    public static Command Create(TimeProvider time)
    {
        var topic = OptionalArgument("TOPIC", "The topic to check. Default: all topics.");
        var peer = Option<string?>(
            "--peer", "DID", "Compare with this peer only. Default: all connected peers.");
        return new Command("verify",
            CommandHelp.Of(
                "Checks all stored entries and compares them with peers.",
                "Reads every entry from the disk and checks its hashes, signature and order. Exits "
                + "with 1 if anything is damaged, missing or different, or if the node expects "
                + "peers and could compare with none. It uses all cores for about a minute per "
                + "million entries.",
                "gossip verify news"))
        {
            topic,
            peer,
        }.WithWide().Asks(async call =>
        {
            var request = new HttpRequestMessage(HttpMethod.Post, "/verify")
            {
                Content = ApiJson.Content(new VerifyRequestShape(
                    call.Result.GetValue(topic), call.Result.GetValue(peer))),
            };
            var (isGood, progress) = (true, new Progress(call.Terminal, time));
            var (expectsPeers, hasCompared) = (false, false);
            await foreach (var found in call.Node.ReadAsync(
                request, ApiJson.Shared.VerificationShape, call.Stop))
            {
                if (!found.Complete)
                {
                    progress.Report($"{found.Topic}: {found.Entries} of {found.Stored} entries");
                    continue;
                }

                progress.End();
                call.Terminal.Print(
                    call.Terminal.IsJson ? ApiJson.Text(found) : Text(call.Names, found));
                isGood &= found.Damaged + found.Missing == 0 && found.Peers.All(p => p.IsEqual);
                expectsPeers |= found.ExpectsPeers;
                hasCompared |= found.Peers.Length > 0;
            }

            if (isGood && expectsPeers && !hasCompared)
            {
                throw CommandException.Failed(
                    GossipErrorCodes.PeerUnknown,
                    "The stored entries are intact, but no connected peer has their topic, so "
                    + "nothing was compared. Check the connections with: gossip peers");
            }

            return isGood ? ExitCode.Done : ExitCode.Failed;
        });
    }

    /// <summary>One line about the topic, and one for each defect and each peer that differs.
    /// </summary>
    internal static string Text(ShortNames names, VerificationShape found)
    {
        string[] defects =
        [
            .. found.Damaged > 0 ? [$"{found.Damaged} damaged"] : Array.Empty<string>(),
            .. found.Missing > 0 ? [$"{found.Missing} missing"] : Array.Empty<string>(),
        ];
        var state = defects.Length > 0 ? string.Join(", ", defects) : "all intact";
        var equal = found.Peers.Count(peer => peer.IsEqual);
        var peers = found.Peers.Length == 0
            ? "no peer to compare with"
            : $"in sync with {equal} of {Plural.Of(found.Peers.Length, "peer")}";
        return string.Join('\n',
        [
            $"{names.Topic(found.Topic)}: {Plural.Entries(found.Entries)}, {state}; {peers}",
            .. found.Defects.Select(defect => $"  {defect.Log} #{Slots(defect)}: {defect.Reason}"),
            .. found.Peers.Where(peer => !peer.IsEqual).Select(
                peer => $"  differs from {names.Node(peer.Did)}: {OutcomeText.Of(peer.Outcome)}"),
        ]);
    }

    private static string Slots(DefectShape defect) =>
        defect.First == defect.Last ? $"{defect.First}" : $"{defect.First}-{defect.Last}";
}
