using System.CommandLine;
using Gossip.Actors.Api.Options;
using Gossip.Actors.Platform.Telemetry;
using Gossip.Actors.Storage;
using Gossip.Host.Configuration;
using Gossip.Host.Output;
using static Gossip.Host.Commands.Inputs;

namespace Gossip.Host.Commands;

/// <summary>
/// Options that select a shared database in place of a node. A connection string with a password
/// has no flag, because other users of the machine can read command lines.
/// </summary>
internal sealed class DatabaseOptions
{
    /// <summary>Far more than a connection string with a token as its password needs.</summary>
    private const int FileBytesMax = 64 * 1024;

    private readonly Option<string?> _text = Option<string?>("--database", "CONNECTION",
        "Read a service's shared database instead of asking a node. The connection string must "
        + $"have no password. Default: {EnvironmentNames.Database}, which may have one.");

    private readonly Option<string?> _file = Option<string?>("--database-file", "FILE",
        "A file with that connection string and its password, readable only by you (0600).");

    private readonly Option<string?> _network = Option<string?>("--network", "NAME",
        "The network to show, if that database has several.");

    private Option<string?>[] All => [_text, _file, _network];

    public void AddTo(Command command) => Array.ForEach(All, command.Options.Add);

    /// <summary>Flags that a suggested command needs in order to read the same database.</summary>
    public string Again(ParseResult result) => string.Concat(All.Select(option =>
        result.GetValue(option) is { } value ? ShellCommand.Option(option.Name, value) : ""));

    public bool IsOnCommandLine(ParseResult result) =>
        (result.GetValue(_text) ?? result.GetValue(_file)) is not null;

    public string? NetworkOf(ParseResult result) => result.GetValue(_network);

    /// <summary>Returns the connection string, or null if the command asks a node.</summary>
    /// <param name="result">The command line.</param>
    /// <param name="nodeFlag">The flag that names a node, if there is one.</param>
    /// <exception cref="CommandException">The options contradict each other, or are unsafe.
    /// </exception>
    public string? Read(ParseResult result, string? nodeFlag)
    {
        var (text, file) = (result.GetValue(_text), result.GetValue(_file));
        string?[] flags =
            [nodeFlag, text is null ? null : _text.Name, file is null ? null : _file.Name];
        if (flags.OfType<string>().ToArray() is [var first, var second, ..])
        {
            throw CommandException.Usage($"Specify either {first} or {second}.");
        }

        var connection = text is not null ? WithoutPassword(text)
            : file is not null ? ReadFile(file)
            : nodeFlag is null ? EnvironmentNames.Read(EnvironmentNames.Database)
            : null;
        return connection is null && NetworkOf(result) is not null
            ? throw CommandException.Usage($"{_network.Name} applies only to a database.")
            : connection;
    }

    /// <summary>Any other fault of the string is reported when it is used.</summary>
    private string WithoutPassword(string text) =>
        PostgresConnectionString.RefusalWithPassword(text) is null
        && (PostgresConnectionString.RefusalOf(text) is not null
            || PostgresConnectionString.Parse(text).SslPassword is not (null or ""))
            ? throw CommandException.Usage(
                $"{_text.Name} must not contain a password, because other users of this machine "
                + $"can read command lines. Use {_file.Name} or {EnvironmentNames.Database}, or "
                + "set PGPASSWORD.")
            : text;

    private string ReadFile(string path)
    {
        try
        {
            return SavedText.Decode(PrivateFile.ReadBytes(path, FileBytesMax)).Trim();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException
            or ArgumentException)
        {
            // The error would show a connection string that was given in place of the path.
            throw CommandException.Usage(!File.Exists(path) && path.AsSpan().ContainsAny('=', '@')
                ? $"{_file.Name} needs the path of a file that contains the connection string."
                : $"The connection string in {path} cannot be used: {e.Message}");
        }
    }
}
