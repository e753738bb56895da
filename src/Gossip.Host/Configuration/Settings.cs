using System.Net;
using Gossip.Actors;
using Gossip.Actors.Keys;
using Gossip.Host.Output;

namespace Gossip.Host.Configuration;

/// <summary>
/// All settings of a node: its options, its API, its topic actors and its log level.
/// </summary>
internal sealed record Settings(GossipOptions Options, string Api)
{
    public IReadOnlyList<TopicActorReference> Actors { get; init; } = [];

    public IReadOnlyList<RecurringSetting> RecurringMessages { get; init; } = [];

    public ApiSettings Http { get; init; } = new();

    public MqttSettings Mqtt { get; init; } = new();

    /// <summary>The akka section of the configuration as JSON; empty when there is none.</summary>
    public string Akka { get; init; } = "";

    /// <summary>Lowest level that is logged.</summary>
    public LogLevel LogLevel { get; init; } = LogLevel.Information;

    /// <summary>
    /// URL of the OpenTelemetry collector that gets metrics and traces. Null: the one that the
    /// environment names, if any.
    /// </summary>
    public string? Collector { get; init; }

    /// <summary>Passphrase of the key, unless the options name a passphrase file.</summary>
    public Passphrase? KeyPassphrase { get; init; }

    /// <summary>Whether results and logs are written as JSON.</summary>
    public bool IsJson { get; init; }

    /// <exception cref="CommandException">usage: the address is invalid.</exception>
    public IPEndPoint ApiEndPoint =>
        ApiAddress.Parse(Api, out var reason) ?? throw CommandException.Usage(reason);

    /// <summary>
    /// Reasons why a node cannot start with these; each begins with the last words of a key.
    /// </summary>
    public IEnumerable<string> Refusals() =>
    [
        .. Options.Refusals(),
        .. Http.Refusals(Api),
        .. Mqtt.Refusals(Http),
        .. Actors.GroupBy(actor => (actor.Topic, actor.Name))
            .Where(same => same.Count() > 1)
            .Select(same =>
                $"actors: topic '{same.Key.Topic}' has two actors named '{same.Key.Name}'. Rename "
                + "one of them with @NAME"),
        .. RecurringMessages.CountBy(message => (message.Declared.Topic, message.Declared.Name))
            .Where(same => same.Value > 1)
            .Select(same =>
                $"recurring-messages: topic '{same.Key.Topic}' has two named '{same.Key.Name}'"),
    ];
}
