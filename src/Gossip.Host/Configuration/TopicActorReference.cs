using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Logs.Entries;

namespace Gossip.Host.Configuration;

/// <summary>A topic actor in the settings: its topic, assembly, class and name.</summary>
internal sealed record TopicActorReference(
    TopicName Topic, string Assembly, string Type, string Name)
{
    public override string ToString() => $"{Topic}={Assembly}:{Type}@{Name}";

    public const string Form = "TOPIC=ASSEMBLY.dll:Namespace.Type[@NAME]";

    /// <summary>
    /// Parses a text of this <see cref="Form"/>; null and a reason when it is invalid. A path may
    /// hold the marks too: the first = counts, the last :, and the first @ after it. The name
    /// defaults to the type's.
    /// </summary>
    public static TopicActorReference? Parse(string text, out string reason)
    {
        reason =
            $"The topic actor '{text}' is invalid. Use {Form}, for example "
            + "news=bin/Words.dll:Words.WordCount@words.";
        var equals = text.IndexOf('=', StringComparison.Ordinal);
        var colon = text.LastIndexOf(':');
        if (equals < 0 || colon < equals)
        {
            return null;
        }

        var topic = text[..equals];
        if ((TopicName.Refusal(topic) ?? DurableFeature.TopicActors.RefusalOf(topic))
            is { } refusal)
        {
            reason = $"Actor '{text}': {refusal}";
            return null;
        }

        var assembly = text[(equals + 1)..colon];
        var at = text.IndexOf('@', colon);
        var type = at < 0 ? text[(colon + 1)..] : text[(colon + 1)..at];
        var name = at < 0 ? type[(type.LastIndexOfAny(['.', '+']) + 1)..] : text[(at + 1)..];
        return assembly.Length > 0 && type.Length > 0 && name.Length > 0
            ? new(new(topic), assembly, type, name)
            : null;
    }
}
