using System.CommandLine;
using Gossip.Host.Configuration;
using static Gossip.Host.Commands.Inputs;

namespace Gossip.Host.Commands;

/// <summary>Settings that can be given on the command line; they override all others.</summary>
internal sealed class NodeFlags(NodeRole role)
{
    private readonly Option<FileInfo?> _config = Option<FileInfo?>("--config", "FILE",
        "A HOCON file with settings. Environment variables and options override it. To list all "
        + "settings, run gossip config reference. Default: the variable GOSSIP_CONFIG");

    private readonly Option<bool> _memory =
        Flag("--memory",
            "Keep nothing on disk. The node key and all messages are lost when the node stops.");

    private readonly (string Path, Option Option)[] _settings =
    [
        ("gossip.data-directory", Option<string?>("--data", "DIR",
            "The directory for the node key and the store. Default: "
            + $"{role.Options.DataDirectory}")),
        ("gossip.listen", Option<string?>("--listen", "HOST:PORT",
            "The address for peers. Port 0 selects a free port, and none accepts no connections. "
            + "Default: " + role.Options.Listen)),
        ("gossip.advertise", Option<string?>("--advertise", "HOST:PORT",
            "The address that peers connect to, if it differs from --listen (NAT, containers).")),
        ("gossip.bootstrap", Option<string[]>("--bootstrap", "HOST:PORT",
            "A peer to connect to. Can be repeated. Default: "
            + (role.Options.Bootstrap is [var address] ? address : "nobody"))),
        ("gossip.topics", Option<string[]>("--topic", "NAME",
            "A public topic to replicate in addition to the stored ones. Can be repeated.")),
        ("gossip.network", Option<string?>("--network", "NAME",
            "The name of the network. Only nodes with the same name connect. Default: "
            + $"{role.Options.Network}")),
        ("gossip.api", Option<string?>("--api", "HOST:PORT",
            "The address of the HTTP API. Port 0 selects a free port. Addresses other than "
            + $"loopback need --tokens and TLS. Default: {role.Api}")),
        ("gossip.http.tokens", Option<string?>("--tokens", "FILE",
            "The file of API tokens (see gossip token). Without it, the API answers only the "
            + "node's own user and root on Linux, and anyone on this machine elsewhere.")),
        ("gossip.mqtt.listen", Option<string[]>("--mqtt", "ADDRESS",
            "An address for MQTT clients: HOST:PORT, alone or after mqtts://, ws:// or wss://. Can "
            + "be repeated. Addresses other than loopback need --tokens and TLS.")),
        ("gossip.actors", Option<string[]>("--actor", TopicActorReference.Form,
            "A topic actor to run. Can be repeated. Its state is restored after a restart.")),
    ];

    public Option<string?> Api =>
        (Option<string?>)_settings.Single(setting => setting.Path == "gossip.api").Option;

    public void AddTo(Command command)
    {
        foreach (var option in _settings.Select(s => s.Option).Append(_config).Append(_memory))
        {
            command.Options.Add(option);
        }
    }

    /// <summary>Reads all layers, as a node of this role would start with them.</summary>
    public ConfigurationResult Read(NodeRole role, ParseResult result) => ConfigurationLayers.Read(
        role, FileOf(result), ConfigurationLayers.Environment, Given(result));

    public string? FileOf(ParseResult result) =>
        result.GetValue(_config)?.ToString() ?? EnvironmentNames.Read(EnvironmentNames.Config);

    public bool HasSettingsBesidesApi(ParseResult result) =>
        result.GetValue(_config) is not null || Given(result).Any(f => f.Path != "gossip.api");

    private IEnumerable<Flag> Given(ParseResult result) => _settings
        .Select(setting => new Flag(
            setting.Path, setting.Option.Name,
            [.. result.GetResult(setting.Option)?.Tokens.Select(token => token.Value) ?? []]))
        .Prepend(new Flag(
            "gossip.data-directory", _memory.Name, result.GetValue(_memory) ? ["none"] : []))
        .Where(flag => flag.Values.Count > 0)
        .DistinctBy(flag => flag.Path);
}
