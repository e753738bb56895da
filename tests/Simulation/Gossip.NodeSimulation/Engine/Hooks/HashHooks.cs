using System.Collections.Concurrent;
using System.Runtime.CompilerServices;

namespace Gossip.NodeSimulation;

/// <summary>
/// Makes hash codes repeatable. They decide the order of concurrent and immutable collections,
/// and so, for example, the order in which Akka.NET stops the children of an actor.
/// </summary>
internal static class HashHooks
{
    private static readonly ConcurrentDictionary<nint, OwnType?> Types = [];
    private static readonly ConditionalWeakTable<object, object> Identities = [];

    /// <summary>Covers strings and <see cref="HashCode"/>. Call it before anything is hashed.
    /// </summary>
    public static void FixSeeds()
    {
        _ = HashCode.Combine("Runs the static constructors.");
        StringSeed(null) = 1;
        HashCodeSeed(default) = 1;
    }

    /// <summary>
    /// Covers the objects of Gossip and Akka.NET, and their types, whose hash is a part of each
    /// record's. Other types keep their hashes, because the runtime already has them in its tables.
    /// </summary>
    public static void Install()
    {
        _ = FindOwn(typeof(HashHooks));
        Hook.After(Hook.Find(typeof(object), nameof(GetHashCode)), HashObject);
        Hook.After(Hook.Find(Hook.FindType("System.RuntimeType"), nameof(GetHashCode)), HashType);
    }

    public static void BeginRun()
    {
        foreach (var type in Types.Values)
        {
            type?.HashedObjects = 0;
        }
    }

    private static void HashObject(object __instance, ref int __result)
    {
        if (FindOwn(__instance.GetType()) is { } type)
        {
            __result = (int)Identities.GetOrAdd(
                __instance,
                static (_, own) => HashCode.Combine(own.Hash, own.HashedObjects++),
                type);
        }
    }

    private static void HashType(Type __instance, ref int __result) =>
        __result = FindOwn(__instance)?.Hash ?? __result;

    private static OwnType? FindOwn(Type type) => Types.GetOrAdd(
        type.TypeHandle.Value,
        static (_, type) => type.Namespace?.Split('.')[0] is "Gossip" or "Akka"
            ? new(type.Name.GetHashCode(StringComparison.Ordinal))
            : null,
        type);

    [UnsafeAccessor(UnsafeAccessorKind.StaticField, Name = "<DefaultSeed>k__BackingField")]
    private static extern ref ulong StringSeed([UnsafeAccessorType("System.Marvin")] object? type);

    [UnsafeAccessor(UnsafeAccessorKind.StaticField, Name = "s_seed")]
    private static extern ref uint HashCodeSeed(HashCode type);

    /// <summary>
    /// Each type counts by itself, so that a static object, which only the first run of a worker
    /// hashes, shifts no others.
    /// </summary>
    private sealed class OwnType(int hash)
    {
        public int Hash => hash;

        public int HashedObjects { get; set; }
    }
}
