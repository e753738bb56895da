namespace Gossip.Actors.Packages;

/// <summary>Lets a package that limits its own writes publish beyond the node's budget.</summary>
internal static class PacedPublishes
{
    /// <inheritdoc cref="PublishOptions.IsPaced"/>
    public static PublishOptions Options => PublishOptions.Paced;
}
