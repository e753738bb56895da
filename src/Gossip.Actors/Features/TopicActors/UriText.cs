namespace Gossip.Actors.Runtime;

/// <summary>Gives its type the full name under which snapshots contain it.</summary>
internal static class ActorState
{
    /// <summary>Serialized form of a <see cref="Uri"/>, whose fields are .NET's own.</summary>
    internal sealed record UriText(string Text);
}
