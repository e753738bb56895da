namespace Gossip.Actors.Api.Packages;

/// <summary>
/// Lets the package Gossip.Mqtt read its section of the node's configuration. The package registers
/// it as a service, and the node fills it before it starts.
/// </summary>
internal abstract class PackageSection
{
    private protected PackageSection()
    {
    }

    /// <summary>Reads the section, and returns warnings about it.</summary>
    /// <exception cref="GossipException">options-invalid.</exception>
    internal abstract IReadOnlyList<string> Read(SettingNode section, bool isHocon);
}

/// <inheritdoc/>
/// <typeparam name="T">An immutable record with a property for each key.</typeparam>
/// <param name="defaults">The values of what the section does not set.</param>
/// <param name="keys">The allowed keys.</param>
/// <param name="keysOfCommand">The keys of this section that only the gossip command has.</param>
internal sealed class PackageSection<T>(
    T defaults, IReadOnlyList<PackageSetting> keys, IReadOnlyList<string> keysOfCommand)
    : PackageSection
    where T : class
{
    /// <summary>The settings, once the node has started.</summary>
    public T Value { get; private set; } = defaults;

    internal override IReadOnlyList<string> Read(SettingNode section, bool isHocon)
    {
        (Value, var warnings) = OptionsBinder.Bind(
            section, isHocon, Value, keys.Select(setting => setting.Key), keysOfCommand);
        return warnings;
    }
}
