using System.CommandLine;
using Gossip.AspNetCore.Contracts;
using Gossip.Host.Configuration;
using Gossip.Host.Output;

namespace Gossip.Host.Commands;

/// <summary>The options of <c>gossip token create</c> that limit the scope mqtt.</summary>
internal sealed class MqttFilterOptions
{
    private static readonly string[] Descriptions =
    [
        "Allow publishing to these MQTT names. In all filters, {name} stands for the token's name "
            + "and {client-id} for the client's id.",
        "Allow receiving these MQTT names. The scope mqtt needs this option or --mqtt-publish. "
            + "The filter '#' allows all names.",
        "Forbid publishing to these MQTT names, even if another filter allows it.",
        "Forbid receiving these MQTT names, even if another filter allows it.",
    ];

    private readonly List<Option<string[]>> _options =
    [
        .. MqttFilters.ListNames.Zip(Descriptions, (name, description) =>
            Inputs.Option<string[]>($"--{name}", "FILTER", $"{description} Can be repeated.")),
    ];

    public void AddTo(Command command) => _options.ForEach(command.Options.Add);

    /// <summary>Returns null for a token without the scope mqtt.</summary>
    public MqttFilters? Read(ParseResult result, Scope scopes)
    {
        var filters = MqttFilters.FromLists(name =>
            result.GetValue(_options.Single(option => option.Name == $"--{name}")) ?? []);
        if (!scopes.HasFlag(Scope.Mqtt))
        {
            return filters.ToLists().Any()
                ? throw CommandException.Usage("MQTT filters apply only with --scope mqtt.")
                : null;
        }

        if (filters.FindInvalid() is { } invalid)
        {
            throw CommandException.Usage(
                $"'{invalid}' is not a valid MQTT filter. + must be a whole level, and # must be "
                + "the last level, as in sensors/+/{name}/#.");
        }

        return filters is { Publish: [], Subscribe: [] }
            ? throw CommandException.Usage(
                "A token with the scope mqtt needs --mqtt-publish or --mqtt-subscribe, with a "
                + "filter such as 'sensors/{name}/#'. To allow all names, add: "
                + MqttFilters.OptionsForEverything)
            : filters;
    }
}
