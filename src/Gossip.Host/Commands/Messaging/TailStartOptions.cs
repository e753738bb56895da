using System.CommandLine;
using System.Globalization;
using Gossip.AspNetCore.Contracts;
using Gossip.Host.Client;
using Gossip.Host.Output;
using static Gossip.Host.Commands.Inputs;

namespace Gossip.Host.Commands;

/// <summary>The options that say where a reader or a consumer group starts.</summary>
internal sealed class TailStartOptions
{
    private readonly Option<string?> _from = Option<string?>("--from", "CURSOR|N|start|now",
        "Start after a cursor that --json printed on any node, after position N of this node, at "
        + "the first message, or with new messages only.");

    private readonly Option<int?> _last = Option<int?>(
        "--last", "N", "Start with the last N messages.")
        .Check(count => count < 0 ? "--last must not be negative." : null);

    private readonly Option<string?> _since = Option<string?>("--since", "TIME",
        $"Start with the messages published since {StartTime.Forms}. A time without a zone is "
        + "local.");

    /// <param name="fromHelp">What else the command's help says about --from.</param>
    public TailStartOptions(string fromHelp)
    {
        _from.Description += $" {fromHelp}";
        _last.Aliases.Add("-n");
    }

    /// <summary>Converts a time to UTC, because the node may be in another zone.</summary>
    /// <exception cref="CommandException">usage.</exception>
    public static string InUtc(string since, TimeProvider time) =>
        $"{Since(since, time).UtcDateTime:O}";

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
            (null, null, null) => Choice.Beginning,
            ({ } from, null, null) => From(from),
            (null, { } last, null) => new($"cursor=&last={last}", null),
            (null, null, { } since) => new($"cursor=&since={InUtc(since, time)}", null),
            _ => throw CommandException.Usage("Use only one of --from, --last and --since."),
        };

    /// <summary>Returns the start of a new consumer group; null if none is given.</summary>
    /// <exception cref="CommandException">usage.</exception>
    public GroupStartShape? ReadForGroup(ParseResult result, TimeProvider time) =>
        Read(result, time).IsGiven
            ? new(
                result.GetValue(_from),
                result.GetValue(_since) is { } since ? InUtc(since, time) : null,
                result.GetValue(_last))
            : null;

    private static Choice From(string from) => from switch
    {
        "now" => new("cursor=&after=now", new(null)),
        "start" => new("cursor=", new(ReadPosition.Start)),
        _ when ReadPosition.TryParse(from, out var position) =>
            new($"cursor=&after={from}", new(position)),
        { Length: >= GroupStartShape.CursorLengthMin } =>
            new($"cursor={Uri.EscapeDataString(from)}", null) { IsCursor = true },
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
        public static Choice Beginning { get; } = new("cursor=", null, IsGiven: false);

        public bool IsCursor { get; init; }

        public bool NeedsCursors => IsGiven && Position is null;

        public bool IsOfOneNode => Position?.After is { } after && after != ReadPosition.Start;
    }
}
