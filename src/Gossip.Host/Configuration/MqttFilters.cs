using Gossip.Mqtt;

namespace Gossip.Host.Configuration;

/// <summary>
/// The MQTT names that a token or an anonymous client may use: those that match an allowed filter
/// and no denied one.
/// </summary>
internal sealed record MqttFilters(
    IReadOnlyList<string> Publish, IReadOnlyList<string> Subscribe,
    IReadOnlyList<string> DenyPublish, IReadOnlyList<string> DenySubscribe)
{
    public const string OptionsForEverything = "--mqtt-publish \"#\" --mqtt-subscribe \"#\"";

    public static readonly MqttFilters Everything = new(["#"], ["#"], [], []);

    /// <summary>The names of the four lists in the token file and on the command line.</summary>
    public static readonly IReadOnlyList<string> ListNames =
        ["mqtt-publish", "mqtt-subscribe", "mqtt-deny-publish", "mqtt-deny-subscribe"];

    public static MqttFilters FromLists(Func<string, IReadOnlyList<string>> named) =>
        new(named(ListNames[0]), named(ListNames[1]), named(ListNames[2]), named(ListNames[3]));

    /// <summary>Returns the lists that are not empty.</summary>
    public IEnumerable<(string Name, IReadOnlyList<string> Filters)> ToLists() => ListNames
        .Zip([Publish, Subscribe, DenyPublish, DenySubscribe])
        .Where(list => list.Second.Count > 0);

    public string? FindInvalid() => ToLists().SelectMany(list => list.Filters)
        .FirstOrDefault(filter => !MqttRights.IsValidFilter(filter));

    public MqttAccess ToAccess(string name) => new(name)
    {
        Publish = new() { Allow = Publish, Deny = DenyPublish },
        Subscribe = new() { Allow = Subscribe, Deny = DenySubscribe },
    };
}
