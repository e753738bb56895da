using System.CommandLine;
using System.Net.Http.Headers;
using System.Text;
using Gossip.Actors.Platform.Telemetry;
using Gossip.Actors.Storage;
using Gossip.Host.Output;
using static Gossip.Host.Commands.Inputs;

namespace Gossip.Host.Commands;

/// <summary>The arguments of <c>gossip publish</c> that say what the messages contain.</summary>
internal sealed class PublishInputOptions
{
    public const string ContentType = "content-type";

    private readonly Argument<string?> _file =
        OptionalArgument("FILE", "The file to publish. Default, or -: standard input.");

    private readonly Option<string[]> _messages = Option<string[]>("--message", "TEXT",
        "Publish this text as one message, instead of reading a file. Can be repeated.");

    private readonly Option<string[]> _headers = Option<string[]>(
        "--header", "NAME=VALUE", "A header of all messages. Can be repeated.");

    private readonly Option<string?> _type =
        CreateTypeOption("The content-type header of all messages.");

    private readonly Option<bool> _whole = Flag("--whole",
        "Publish the input as one message, byte for byte. Otherwise each line is a message, "
        + "without its line ending, and an empty line is an empty message.");

    private readonly Option<string?> _encoding = Option<string?>("--encoding", "NAME",
        "The encoding of the lines, such as windows-1252. They are published as UTF-8. Default: "
        + "UTF-8, or the encoding of the input's byte order mark.")
        .Check(name => SavedText.FindEncoding(name!) is null
            ? $"The encoding '{name}' is unknown. Use a name such as windows-1252 or utf-16."
            : null);

    public static Option<string?> CreateTypeOption(string help) =>
        Option<string?>("--content-type", "TYPE", help).Check(type =>
            MediaTypeHeaderValue.TryParse(type, out _)
                ? null
                : $"--content-type must be a media type such as application/json, not '{type}'.");

    /// <summary>Combines the values of --content-type and --header.</summary>
    public static Dictionary<string, string> HeadersOf(string? type, string[]? texts)
    {
        var headers = new Dictionary<string, string>(StringComparer.Ordinal);
        if (type is not null)
        {
            headers[ContentType] = $"{MediaTypeHeaderValue.Parse(type)}";
        }

        foreach (var text in texts ?? [])
        {
            // The second test catches curl's form, as in "Content-Type: text/plain; charset=utf-8".
            if (text.Split('=', 2) is not [{ Length: > 0 } name, var value]
                || name.Contains(": ", StringComparison.Ordinal))
            {
                throw CommandException.Usage(
                    $"--header must have the form NAME=VALUE, not '{text}'.");
            }

            var isType = name.Equals(ContentType, StringComparison.OrdinalIgnoreCase);
            if (!headers.TryAdd(isType ? ContentType : name, value))
            {
                throw CommandException.Usage($"The header '{name}' is specified twice.");
            }
        }

        return headers;
    }

    public void AddTo(Command command)
    {
        command.Arguments.Add(_file);
        foreach (var option in new Option[] { _messages, _headers, _type, _whole, _encoding })
        {
            command.Options.Add(option);
        }
    }

    /// <param name="result">The command line.</param>
    /// <param name="suggest">Formats the same publish with other options.</param>
    /// <exception cref="CommandException">Options conflict, or the file is unusable.</exception>
    public PublishInput Open(ParseResult result, Func<string, string> suggest)
    {
        var (file, messages) = (result.GetValue(_file), result.GetValue(_messages) ?? []);
        var (isWhole, encoding) = (result.GetValue(_whole), result.GetValue(_encoding));
        if (messages.Length > 0 && file is not null)
        {
            throw CommandException.Usage(
                $"Specify either --message or the file '{file}'. Put a message with spaces in "
                + "quotes.");
        }

        if (encoding is not null && (isWhole || messages.Length > 0))
        {
            throw CommandException.Usage(
                "--encoding applies only to lines, and not to --whole or --message.");
        }

        var headers = HeadersOf(result.GetValue(_type), result.GetValue(_headers));
        return new(messages.Length > 0 ? Stream.Null : Open(file, suggest), headers)
        {
            Messages = messages,
            IsWhole = isWhole,
            Encoding = encoding is null ? null : SavedText.FindEncoding(encoding),
            IsTyped = messages.Length == 0 && file is null && !Console.IsInputRedirected,
        };
    }

    /// <summary>Opens a file, or standard input for null or a hyphen.</summary>
    public static Stream Open(string? path, Func<string, string> suggest) => path switch
    {
        null or "-" => StandardStream.IsClosed(StandardStream.Input)
            ? throw CommandException.Usage(
                "Standard input is closed. Specify a file, or a text with --message.")
            : Console.OpenStandardInput(),
        _ when Directory.Exists(path) =>
            throw CommandException.Usage($"'{path}' is a directory. Specify a file."),
        _ when !File.Exists(path) => throw CommandException.Usage(
            $"The file '{path}' does not exist. To publish this text as a message, run: "
            + suggest(ShellCommand.Option("--message", path))),
        _ => CommandException.Reading(
            () => File.OpenRead(path), "Specify a readable file, or - for standard input."),
    };
}

/// <summary>What to publish: the texts of the command line, or else a stream.</summary>
internal sealed record PublishInput(Stream Stream, IReadOnlyDictionary<string, string> Headers)
{
    public required string[] Messages { get; init; }

    public required bool IsWhole { get; init; }

    public required Encoding? Encoding { get; init; }

    /// <summary>Whether the stream is a terminal, so that the user must type.</summary>
    public required bool IsTyped { get; init; }
}
