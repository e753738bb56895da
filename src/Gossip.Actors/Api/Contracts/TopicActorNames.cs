namespace Gossip.Actors.Api.Contracts;

/// <summary>The rule for the name of a topic actor, and so of an entity class.</summary>
internal static class TopicActorNames
{
    /// <summary>Longest name, in characters; it is part of publish keys.</summary>
    private const int LengthMax = 64;

    public static bool IsValid(string name) => name.Length is >= 1 and <= LengthMax
        && name.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_' or '.');

    /// <exception cref="GossipException">actor-name.</exception>
    public static void Check(string name)
    {
        if (!IsValid(name))
        {
            throw new GossipException(
                "actor-name",
                $"A topic actor's name must have 1 to {LengthMax} characters from a-z, A-Z, 0-9, "
                + $"'-', '_' and '.', not '{name}'.");
        }
    }
}
