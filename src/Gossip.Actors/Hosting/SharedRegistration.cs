using Microsoft.Extensions.DependencyInjection;

namespace Gossip.Actors.Hosting;

/// <summary>
/// What the calls of <c>AddGossip</c> and <c>AddGossipMessages</c> in one application have added,
/// for example in several modules.
/// </summary>
internal sealed class SharedRegistration(IServiceCollection services)
{
    public GossipBuilder Builder { get; } = new() { Services = services };

    /// <summary>The options of each call of <c>AddGossip</c>.</summary>
    public List<Func<IServiceProvider, GossipBuilder, OptionsSource>> Sources { get; } = [];

    /// <summary>The limits of each call of <c>AddGossipMessages</c> that has any.</summary>
    public List<GossipLimitOptions> Sizes { get; } = [];

    public static SharedRegistration In(IServiceCollection services)
    {
        if (services.FirstOrDefault(service => service.ServiceType == typeof(SharedRegistration))
            is not { ImplementationInstance: SharedRegistration shared })
        {
            services.AddSingleton(shared = new(services));
        }

        return shared;
    }

    /// <summary>Names the options without their values, because some are secrets.</summary>
    /// <exception cref="GossipException">options-invalid.</exception>
    public static void ThrowIfConflicting(string calls, IEnumerable<string> names)
    {
        if (string.Join(", ", names.Distinct()) is { Length: > 0 } listed)
        {
            throw new GossipException(
                "options-invalid",
                $"The calls of {calls} configure the same node, but have different values for "
                + $"{listed}. Use the same values in each call.");
        }
    }

    /// <exception cref="GossipException">options-invalid.</exception>
    public OptionsSource ReadOptions(IServiceProvider provider)
    {
        var source = OptionsSource.Combine([.. Sources.Select(read => read(provider, Builder))]);
        ThrowUnlessSizesAre(source.Options.Sizes, "AddGossip and AddGossipMessages");
        return source;
    }

    /// <summary>Returns the limits of a process without a node.</summary>
    /// <exception cref="GossipException">options-invalid.</exception>
    public GossipLimitOptions ReadSizes()
    {
        var sizes = Sizes.FirstOrDefault() ?? new();
        ThrowUnlessSizesAre(sizes, "AddGossipMessages");
        return sizes;
    }

    private void ThrowUnlessSizesAre(GossipLimitOptions used, string calls) => ThrowIfConflicting(
        calls,
        Sizes.SelectMany(other => OptionsBinder.FindDifferences(
            new() { Sizes = used }, new() { Sizes = other })));
}
