namespace Gossip.Actors.Api.Packages;

/// <summary>Lets a package repeat a publish long after its first attempt.</summary>
internal static class RepeatedPublishes
{
    /// <inheritdoc cref="PublishOptions.HasPermanentIds"/>
    public static PublishOptions WithPermanentIds(PublishOptions options) =>
        options with { HasPermanentIds = true };
}
