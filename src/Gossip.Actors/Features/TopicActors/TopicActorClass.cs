using System.Reflection;

namespace Gossip.Actors.Runtime;

/// <summary>
/// Recognizes a class that was compiled against the <see cref="TopicActor"/> of release 228347b.
/// The runtime loads such a class without an error, but never calls the methods that save and
/// restore its state. The assembly version does not help, because later builds had the same one.
/// </summary>
internal static class TopicActorClass
{
    /// <summary>Returns why a class cannot run as a topic actor, or null if it can.</summary>
    public static string? RefusalOf(Type type) => type
        .GetMethods(BindingFlags.Instance | BindingFlags.Public)
        .Any(IsFormerOverride)
            ? $"{type} was built for Gossip 228347b, whose Snapshot, Restore and OnClosedAsync "
                + "methods are no longer called. Rebuild it with this version: make OnEntryAsync "
                + "protected, call State(save, restore) in the constructor, and call "
                + "FormerState(Restore) to receive its old snapshot. "
                + "See docs/reference/from-0.5.md."
            : null;

    private static bool IsFormerOverride(MethodInfo method) =>
        method.IsVirtual
        && !method.Attributes.HasFlag(MethodAttributes.NewSlot)
        && method.Name switch
        {
            // The method is marked as an override, but there is nothing that it overrides.
            "Snapshot" or "Restore" or "OnClosedAsync" =>
                method.GetBaseDefinition().DeclaringType == method.DeclaringType,
            "OnEntryAsync" => method.GetBaseDefinition().DeclaringType == typeof(TopicActor)
                && !IsFSharp(method.Module.Assembly),
            _ => false,
        };

    /// <summary>F# has no protected members, so its overrides may be public.</summary>
    private static bool IsFSharp(Assembly assembly) =>
        assembly.GetReferencedAssemblies().Any(name => name.Name == "FSharp.Core");
}
