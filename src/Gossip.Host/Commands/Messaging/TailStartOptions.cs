using System.CommandLine;
using System.Globalization;
using Gossip.AspNetCore.Contracts;
using Gossip.Host.Client;
using Gossip.Host.Output;
using static Gossip.Host.Commands.Inputs;

namespace Gossip.Host.Commands;

/// <summary>The options of <c>gossip tail</c> that say where it starts.</summary>
internal sealed class TailStartOptions
{
    /// <summary>No cursor is shorter, so a shorter word is a typing error.</summary>
    private const int CursorLengthMin = 20;

    private readonly Option<string?> _from = Option<string?>("--from", "CURSOR|N|start|now",
        "Start after a cursor that --json printed on any node, after position N of this node, at "
        + "the first message, or with new messages only. Default: start, or with --name the stored "
        + "position.");

    private readonly Option<int?> _last = Option<int?>(
        "--last", "N", "Start with the last N messages.")
        .Check(count => count < 0 ? "--last must not be negative." : null);

    private readonly Option<string?> _since = Option<string?>("--since", "TIME",
        $"Start with the messages published since {StartTime.Forms}. A time without a zone is "
        + "local.");

    public TailStartOptions() => _last.Aliases.Add("-n");

    public void AddTo(Command command)
    {
        command.Options.Add(_from);
        command.Options.Add(_last);
        command.Options.Add(_since);
    }

    /// <exception cref="CommandException">usage.</exception>
    public Choice Read(ParseResult result, TimeProvider time) =>
        (result.GetValue(_from), result.GetValue(_last), result.GetValue(_since)) switch
        {
            (null, null, null) => new("cursor=", null, IsGiven: false),
            ({ } from, null, null) => From(from),
            (null, { } last, null) => new($"cursor=&last={last}", null),
            (null, null, { } since) => new(
                $"cursor=&since={Since(since, time).UtcDateTime:O}", null),
            _ => throw CommandException.Usage("Use only one of --from, --last and --since."),
        };

    private static Choice From(string from) => from switch
    {
        "now" => new("cursor=&after=now", new(null)),
        "start" => new("cursor=", new(Cursor.Start)),
        _ when Cursor.TryParse(from, out var position) =>
            new($"cursor=&after={from}", new(position)),
        { Length: >= CursorLengthMin } => new($"cursor={Uri.EscapeDataString(from)}", null),
        _ => throw CommandException.Usage(
            $"--from must be a cursor, a position, start or now, not '{from}'."),
    };

    private static DateTimeOffset Since(string text, TimeProvider time) =>
        StartTime.Parse(text, time.GetUtcNow(), DateTimeStyles.AssumeLocal)
        ?? throw CommandException.Usage($"--since must be {StartTime.Forms}; not '{text}'.");

    /// <param name="Query">The start, as the query of a stream with cursors.</param>
    /// <param name="Position">The same for a <see cref="Tail"/>, if it can start there.</param>
    /// <param name="IsGiven">False if the command line names no start.</param>
    public sealed record Choice(string Query, TailStart? Position, bool IsGiven = true)
    {
        public bool NeedsCursors => IsGiven && Position is null;

        public bool IsOfOneNode => Position?.After is { } after && after != Cursor.Start;
    }
}
