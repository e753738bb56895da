using System.CommandLine;
using Gossip.Actors.Platform.Telemetry;
using Gossip.Host.Client;
using Gossip.Host.Configuration;
using Gossip.Host.Contracts;
using Gossip.Host.Node;
using Gossip.Host.Output;
using static Gossip.Host.Commands.Inputs;

namespace Gossip.Host.Commands;

/// <summary>
/// Options that select a command's node and its credentials. Each has a flag and a variable, but
/// the token itself has no flag: other users of the machine can read command lines.
/// </summary>
internal sealed class ClientOptions
{
    private readonly Option<string[]> _api = Option<string[]>("--api", "URL",
        "The URL of the node's HTTP API. With several, repeated or separated by commas, the "
        + $"command uses the next when one is unavailable. Default: {EnvironmentNames.Api}, or "
        + $"else the seed ({NodeRole.Seed.Api}) or the member that runs on this machine.");

    private readonly Option<DirectoryInfo?> _data = Option<DirectoryInfo?>(
        "--data", "DIR", "Use the node that runs on this data directory.");

    private readonly Option<string?> _token = Option<string?>("--token-file", "FILE",
        "A file with the API token, readable only by you (0600). Default: "
        + $"{EnvironmentNames.TokenFile}. Alternatively, set {EnvironmentNames.Token} to the "
        + "token.");

    private readonly Option<string?> _authority = Option<string?>("--ca", "FILE",
        "A PEM file with the node's certificate or its issuer. Default: "
        + $"{EnvironmentNames.Authority}, or else the system's certificates.");

    private readonly DatabaseOptions _database = new();

    /// <summary>The viewer that answers in place of a node.</summary>
    private ApiEndpoint? _viewer;

    /// <summary>Found once, so that a command that reconnects stays with its node.</summary>
    private string? _local;

    private ApiFailover? _several;

    public void AddTo(Command command)
    {
        command.Options.Add(_api);
        command.Options.Add(_data);
        AddCredentialsTo(command);
        _database.AddTo(command);
    }

    public void AddCredentialsTo(Command command)
    {
        command.Options.Add(_token);
        command.Options.Add(_authority);
    }

    /// <summary>Flags that a suggested command needs in order to ask the same node.</summary>
    public string Again(ParseResult result) =>
        (Given(result) is { } api ? ShellCommand.Option(_api.Name, api)
            : result.GetValue(_data) is { } data ? ShellCommand.Option(_data.Name, $"{data}")
            : "")
        + (result.GetValue(_token) is { } token ? ShellCommand.Option(_token.Name, token) : "")
        + (result.GetValue(_authority) is { } ca ? ShellCommand.Option(_authority.Name, ca) : "")
        + _database.Again(result);

    /// <summary>Starts a viewer for <see cref="Connect"/> if the options select a database.
    /// </summary>
    public async Task<ViewerServer?> StartViewerAsync(
        ParseResult result, Terminal terminal, CancellationToken stop)
    {
        var nodeFlag = Given(result) is not null ? _api.Name
            : result.GetValue(_data) is not null ? _data.Name
            : null;
        if (_database.Read(result, nodeFlag) is not { } connection)
        {
            return null;
        }

        if (EnvironmentNames.Read(EnvironmentNames.Api) is not null
            && !_database.IsOnCommandLine(result))
        {
            throw CommandException.Usage(
                $"Set either {EnvironmentNames.Api} or {EnvironmentNames.Database}.");
        }

        var settings = new ViewerSettings
        {
            Connection = connection,
            Network = _database.NetworkOf(result),
            Secret = ViewerSettings.DrawSecret(),
        };
        var viewer = await ViewerServer.StartAsync(settings, terminal, TimeProvider.System, stop);
        _viewer = new(viewer.Address, settings.Secret);
        Array.ForEach(viewer.Database.Notes, terminal.Warn);
        return viewer;
    }

    public NodeClient Connect(ParseResult result, Terminal terminal, string? api = null)
    {
        if (api is null && _viewer is not null)
        {
            return new(_viewer) { Warn = terminal.Warn };
        }

        var file = result.GetValue(_token);
        var token = file is null ? ApiEndpoint.TokenOfEnvironment() : ApiEndpoint.ReadToken(file);
        var authority =
            result.GetValue(_authority) ?? EnvironmentNames.Read(EnvironmentNames.Authority);
        var addresses = Addresses(result, api ?? Given(result))
            ?? [_local ??= LocalNodeFinder.OfThisMachine.Find(token is not null, terminal.Note)];
        ApiEndpoint[] doors =
            [.. addresses.Select(each => new ApiEndpoint(each, token, authority))];
        var several = doors.Length == 1 ? null
            : api is null ? _several ??= Failover()
            : Failover();
        return new(doors[0], several) { Warn = terminal.Warn };

        ApiFailover Failover() => new([.. doors.Select(door => door.Uri)], terminal.Note);
    }

    /// <summary>The node's own flag takes host:port; here both spellings are understood.</summary>
    public static string[] Split(string addresses) =>
    [
        .. addresses.Split(',', StringSplitOptions.TrimEntries).Select(
            api => api.Contains("://", StringComparison.Ordinal) ? api : $"http://{api}"),
    ];

    private string? Given(ParseResult result) =>
        result.GetValue(_api) is [_, ..] all ? string.Join(',', all) : null;

    private string[]? Addresses(ParseResult result, string? api)
    {
        if (api is not null)
        {
            return Split(api);
        }

        if (result.GetValue(_data) is not { } data)
        {
            return EnvironmentNames.Read(EnvironmentNames.Api) is { } named ? Split(named) : null;
        }

        return ApiAddressFile.Read(data.FullName) is { } address
            ? [address]
            : throw new CommandException(ExitCode.Unreachable, "unreachable",
                $"No node is running on {data.FullName}, unless it is in an application, whose URL "
                + "you must pass with --api. Start one with: gossip member"
                + ShellCommand.Option("--data", $"{data}"));
    }
}
