using System.CommandLine;
using Gossip.Actors.Protocol;
using Gossip.Actors.Trust;
using Gossip.Host.Api;
using static Gossip.Host.Commands.Inputs;

namespace Gossip.Host.Commands;

/// <summary><c>gossip trust</c>: shows, explains and changes whom the node trusts.</summary>
internal static class TrustCommand
{
    public static Command Create() => new("trust",
        "Attestations: signed, public words about whom a node trusts, and the scores that follow. "
        + "A score is 0.7 × what the viewpoint itself says + 0.3 × the mean over those whom it "
        + $"trusts and who speak of the subject.\n\n{ExitCode.Explanation}")
    {
        Add(), Remove(), Show(), Explain(),
    };

    private static Command Add()
    {
        var did = Argument("DID", "Whom to trust.").Check(Refusal);
        var weight = new Argument<double>("WEIGHT")
        {
            Description = "How far: 0.000001 to 1, in steps of 0.000001.",
        }.Check(value => TrustWeight.TryOf(value, out var exact) && !exact.IsWithdrawn
            ? null
            : "WEIGHT: 0.000001 to 1. To withdraw: gossip trust remove.");
        var note = Option("--note", "TEXT",
            $"Why, for people: public, at most {Attestation.NoteBytesMax} bytes.", "")
            .Check(text => Attestation.IsNote(text)
                ? null
                : $"--note: at most {Attestation.NoteBytesMax} bytes of text.");
        return new Command("add",
            "Says how far the node trusts another; replaces what it said before.")
        {
            did, weight, note,
        }.Asks<EdgeShape>(
            result => new(HttpMethod.Post, "/trust")
            {
                Content = ApiJson.Content(new AttestShape(
                    result.GetValue(did), result.GetValue(weight), result.GetValue(note))),
            },
            edge => $"trusts {edge.To} with {Number(edge.Weight)}, for everyone to see");
    }

    private static Command Remove()
    {
        var did = Argument("DID", "Whom not to trust any more.").Check(Refusal);
        return new Command("remove", "Withdraws what the node said of another.") { did }
            .Asks<EdgeShape>(
                result => new(HttpMethod.Delete, $"/trust/{result.GetValue(did)}"),
                edge => $"no longer trusts {edge.To}");
    }

    private static Command Show()
    {
        var from = From();
        var limit = Option("--limit", "N", "How many at most, 1 to 1000.", 100);
        return new Command("show",
            "Lists everyone who is trusted from a viewpoint, the most trusted first.")
        {
            from, limit,
        }.Asks<TrustedShape>(
            result => new(HttpMethod.Get,
                $"/trust?{Query(result.GetValue(from))}limit={result.GetValue(limit)}"),
            (trusted, call) =>
            {
                call.Terminal.Table(trusted.Subjects,
                    ("SCORE", s => Number(s.Score)), ("CLASS", s => s.Class),
                    ("DIRECT", s => s.Direct is { } direct ? Number(direct.Weight) : ""),
                    ("THROUGH", s => s.Intermediaries), ("DID", s => s.Subject),
                    ("NOTE", s => s.Direct?.Note ?? ""));
                if (trusted.Total > trusted.Subjects.Length)
                {
                    call.Terminal.Note(
                        $"{trusted.Total - trusted.Subjects.Length} more; see --limit");
                }
            });
    }

    private static Command Explain()
    {
        var did = Argument("DID", "Whose score.").Check(Refusal);
        var from = From();
        return new Command("explain",
            "Says how far someone is trusted, by which words, and how that is computed.")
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
            terminal.Note($"{trust.Intermediaries - trust.Paths.Length} more ways count too");
        }
    }

    private static string Line(EdgeShape edge) =>
        $"{Number(edge.Weight)}  since {Terminal.Time(edge.Time)}  {edge.Note}"
            .TrimEnd();

    private static Option<string?> From() => Option<string?>(
        "--from", "DID", "Whose viewpoint. Default: the node's own.").Check(Refusal);

    private static string? Refusal(string? text) =>
        text is null || Did.TryParse(text, out _, out var reason) ? null : $"'{text}': {reason}";

    private static string Query(string? from) =>
        from is null ? "" : $"from={Uri.EscapeDataString(from)}&";

    private static string Number(double value) => $"{value:0.############}";
}
