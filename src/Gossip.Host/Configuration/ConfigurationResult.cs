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

    /// <exception cref="CommandException">usage, with every error at once.</exception>
    public ConfigurationResult Checked() => Errors.Count == 0
        ? this
        : throw CommandException.Usage(string.Join("\n", Errors
            .Select(error => $"{error.Location}: {error.Message}")
            .Prepend($"The configuration has {Errors.Count} errors:")
            .Skip(Errors.Count == 1 ? 1 : 0)));
}
