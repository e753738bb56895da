using Gossip.Actors;
using Gossip.Actors.Api.Options;
using Gossip.Actors.Features.SharedDatabase;
using Gossip.Actors.Node.Frame.Calls;
using Gossip.Actors.Node.Lifecycle;
using Gossip.Actors.Storage;
using Gossip.Actors.Storage.Sqlite;
using Gossip.Host.Configuration.Hocon;
using Gossip.Host.Output;

namespace Gossip.Host.Configuration;

/// <summary>Settings from all layers, the origin of each value, and all errors.</summary>
/// <param name="Settings">In force; meaningless when there are errors.</param>
/// <param name="Origins">Location of each key's value.</param>
/// <param name="Errors">All errors, sorted by location.</param>
/// <param name="Notes">Warnings: valid, but probably not intended.</param>
internal sealed record ConfigurationResult(
    Settings Settings,
    IReadOnlyDictionary<string, SourceLocation> Origins,
    IReadOnlyList<HoconException> Errors,
    IReadOnlyList<string> Notes)
{
    /// <summary>Includes that found no file. A node starts without mentioning them.</summary>
    public IReadOnlyList<string> Missing { get; init; } = [];

    /// <summary>Also reads the ACL files, which a node does when its MQTT listener starts.
    /// </summary>
    public ConfigurationResult WithAclErrors() => Settings.Mqtt.FindAclRefusal() is { } refusal
        ? this with { Errors = [.. Errors, new(new(new("settings", false), 1, 1), refusal)] }
        : this;

    /// <summary>Adds what a start would refuse in view of the node's store or seats.</summary>
    /// <exception cref="CommandException">The seats are needed, and cannot be read.</exception>
    public async Task<ConfigurationResult> WithStartRefusalsAsync(
        TimeProvider time, CancellationToken stop)
    {
        if (Errors.Count > 0)
        {
            return this;
        }

        var options = Settings.Options;
        var topics = SqliteProbe.TopicsIn(
            options.TopicScopes.Count > 0 ? options.DataDirectory : null);
        var parts = new GossipDependencies { DatabaseWait = TimeSpan.Zero };
        try
        {
            await using var seat = SeatSetup.For(options, parts, time);
            var refusals = await StartRefusals.FindAsync(options, parts, seat, stop);
            var excused = StartRefusals.FindFlawedNames(options).Except(refusals);
            return this with
            {
                Notes = [.. Notes, .. excused.Select(mistake => $"gossip.{mistake}")],
                Errors =
                [
                    .. refusals.Concat(ScopeSettings.RefusalsOf(options, topics)).Select(refusal =>
                        new HoconException(
                            Origins[$"gossip.{refusal.Split(':')[0]}"], $"gossip.{refusal}")),
                ],
            };
        }
        catch (StoreException e)
        {
            throw CommandException.AtStart(CallErrors.Of(e));
        }
    }

    /// <exception cref="CommandException">usage, with every error at once.</exception>
    public ConfigurationResult Checked() => Errors.Count == 0
        ? this
        : throw CommandException.Usage(string.Join("\n", Errors
            .Select(error => $"{error.Location}: {error.Message}")
            .Prepend($"The configuration has {Errors.Count} errors:")
            .Skip(Errors.Count == 1 ? 1 : 0)));
}
