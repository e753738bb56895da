namespace Gossip.Actors.Api.Packages;

/// <summary>Lets a package that limits its own writes publish beyond the node's budget.</summary>
internal static class PacedPublishes
{
    /// <inheritdoc cref="PublishOptions.IsPaced"/>
    public static PublishOptions Options => PublishOptions.Paced;

    /// <inheritdoc cref="PublishOptions.IsRelayed"/>
    public static PublishOptions Relayed { get; } = new() { IsPaced = true, IsRelayed = true };

    /// <summary>Returns options for a write of the package itself, which is never refused.
    /// </summary>
    public static PublishOptions AsOwn(PublishOptions? options) =>
        options is null ? Options : options with { IsPaced = true };
}
