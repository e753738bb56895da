using System.CommandLine;
using Gossip.Actors.Features.Trust.Rules;
using Gossip.Actors.Protocol;
using Gossip.Actors.Trust;
using Gossip.AspNetCore.Contracts;
using Gossip.Host.Output;
using static Gossip.Host.Commands.Inputs;

namespace Gossip.Host.Commands;

/// <summary><c>gossip trust</c>: shows, explains and changes whom the node trusts.</summary>
internal static class TrustCommand
{
    public static Command Create() => new("trust",
        CommandHelp.Of(
            "Manages attestations and shows trust scores.",
            "An attestation is a signed, public statement that one node trusts another. A score is "
            + "0.7 × the viewpoint's own attestation + 0.3 × the mean of the attestations of the "
            + "nodes that it trusts, each multiplied by its trust in that node.",
            "gossip trust show"))
    {
        Add(), Remove(), Show(), Explain(),
    };

    private static Command Add()
    {
        var did = Argument("DID", "The node to trust.").Check(Refusal);
        var weight = new Argument<double>("WEIGHT")
        {
            Description = "The weight, from 0.000001 to 1, in steps of 0.000001.",
        }.Check(value => TrustWeight.TryOf(value, out var exact) && !exact.IsWithdrawn
            ? null
            : "WEIGHT must be from 0.000001 to 1. To withdraw an attestation, use gossip trust "
                + "remove.");
        var note = Option("--note", "TEXT",
            $"A public note of at most {Attestation.NoteBytesMax} bytes.", "")
            .Check(text => Attestation.IsNote(text)
                ? null
                : $"--note must be text of at most {Attestation.NoteBytesMax} bytes.");
        return new Command("add",
            CommandHelp.Of(
                "Attests trust in a node, replacing any earlier attestation.",
                "gossip trust add did:key:zDnaerDaTF5BXEavCrfRZEk316dpbLsfPDZ3WJ5hRTPFU2169 0.8"))
        {
            did, weight, note,
        }.Asks<EdgeShape>(
            result => new(HttpMethod.Post, "/trust")
            {
                Content = ApiJson.Content(new AttestShape(
                    result.GetValue(did), result.GetValue(weight), result.GetValue(note))),
            },
            edge => $"this node now publicly trusts {edge.To} with weight {Number(edge.Weight)}");
    }

    private static Command Remove()
    {
        var did = Argument("DID", "The node to stop trusting.").Check(Refusal);
        return new Command("remove", CommandHelp.Of(
            "Removes an attestation.",
            "gossip trust remove did:key:zDnaerDaTF5BXEavCrfRZEk316dpbLsfPDZ3WJ5hRTPFU2169"))
        {
            did,
        }
            .Asks<EdgeShape>(
                result => new(HttpMethod.Delete, $"/trust/{result.GetValue(did)}"),
                edge => $"this node no longer trusts {edge.To}");
    }

    private static Command Show()
    {
        var from = From();
        var limit = Option("--limit", "N", "The most nodes to list, from 1 to 1000.", 100);
        return new Command("show",
            CommandHelp.Of(
                "Lists trusted nodes, starting with the highest score.",
                "gossip trust show --limit 10"))
        {
            from, limit,
        }.WithWide().Asks<TrustedShape>(
            result => new(HttpMethod.Get,
                $"/trust?{Query(result.GetValue(from))}limit={result.GetValue(limit)}"),
            (trusted, call) =>
            {
                call.Terminal.Table(trusted.Subjects,
                    ("SCORE", s => Number(s.Score)), ("CLASS", s => s.Class),
                    ("DIRECT", s => s.Direct is { } direct ? Number(direct.Weight) : ""),
                    ("THROUGH", s => s.Intermediaries),
                    (call.Terminal.IsWide ? "DID" : "NODE", s => call.Names.Node(s.Subject)),
                    ("NOTE", s => s.Direct?.Note ?? ""));
                if (trusted.Total > trusted.Subjects.Length)
                {
                    call.Terminal.Note(
                        $"{trusted.Total - trusted.Subjects.Length} more not shown; raise --limit "
                        + "to see them");
                }
            });
    }

    private static Command Explain()
    {
        var did = Argument("DID", "The node whose score to explain.").Check(Refusal);
        var from = From();
        return new Command("explain",
            CommandHelp.Of(
                "Shows how a node's trust score is computed.",
                "gossip trust explain did:key:zDnaerDaTF5BXEavCrfRZEk316dpbLsfPDZ3WJ5hRTPFU2169"))
        {
            did, from,
        }.Asks<TrustShape>(
            result => new(HttpMethod.Get,
                $"/trust/{result.GetValue(did)}?{Query(result.GetValue(from))}"),
            (trust, call) => Print(trust, call.Terminal));
    }

    private static void Print(TrustShape trust, Terminal terminal)
    {
        terminal.Print($"subject  {trust.Subject}");
        terminal.Print($"from     {trust.Viewpoint}");
        terminal.Print($"score    {Number(trust.Score)}, {trust.Class}");
        terminal.Print($"         {trust.Arithmetic}");
        terminal.Print(trust.Direct is { } direct ? $"direct   {Line(direct)}" : "direct   none");
        foreach (var path in trust.Paths)
        {
            terminal.Print($"through  {path.First.To}: {Number(path.Product)}");
            terminal.Print($"         trusts it    {Line(path.First)}");
            terminal.Print($"         it trusts    {Line(path.Second)}");
        }

        if (trust.Paths.Length < trust.Intermediaries)
        {
            terminal.Note(
                $"{Plural.Of(trust.Intermediaries - trust.Paths.Length, "more path")} not shown, "
                + "but included in the score");
        }
    }

    private static string Line(EdgeShape edge) =>
        $"{Number(edge.Weight)}  since {Terminal.Time(edge.Time)}  {edge.Note}"
            .TrimEnd();

    private static Option<string?> From() => Option<string?>(
        "--from", "DID",
            "The node from whose viewpoint scores are computed. Default: this "
            + "node.").Check(Refusal);

    private static string? Refusal(string? text) =>
        text is null || PastedText.TryParseDid(text, out _, out var reason)
            ? null
            : $"'{text}': {reason}";

    private static string Query(string? from) =>
        from is null ? "" : $"from={Uri.EscapeDataString(from)}&";

    private static string Number(double value) => $"{value:0.############}";
}
