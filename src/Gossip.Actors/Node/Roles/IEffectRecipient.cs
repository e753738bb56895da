namespace Gossip.Actors.Node.Roles;

/// <summary>
/// The role of a feature that acts on what peers offer or return. Without one, the node ignores
/// those messages.
/// </summary>
internal interface IEffectRecipient
{
    /// <summary>Ignores the effects of other features. It must not wait.</summary>
    void Take(Effect effect);
}
