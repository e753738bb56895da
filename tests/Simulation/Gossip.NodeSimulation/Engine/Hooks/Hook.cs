using System.Reflection;
using HarmonyLib;

namespace Gossip.NodeSimulation;

/// <summary>
/// Intercepts methods of .NET in this process. Akka.NET, FusionCache and SQLite have no seams for
/// the thread pool, the clock or the disk. No method of Gossip is intercepted.
/// </summary>
/// <remarks>Harmony binds the parameters of a hook by their names, such as __result.</remarks>
internal static class Hook
{
    private static readonly Harmony Patcher = new("gossip.simulation");

    public static void InstallAll()
    {
        HarmonyRuntime.Install();
        HashHooks.Install();
        KeyHooks.Install();
        FileHooks.Install();
        ThreadHooks.Install();
        TimeHooks.Install();
    }

    /// <summary>The original method runs afterwards, unless the hook returns false.</summary>
    public static void Before(MethodBase original, Delegate hook) =>
        Patcher.Patch(original, prefix: new(hook.Method));

    public static void After(MethodBase original, Delegate hook) =>
        Patcher.Patch(original, postfix: new(hook.Method));

    /// <summary>Discards precompiled code, into which a hooked method may be inlined.</summary>
    public static void Recompile(MethodBase caller) => Patcher.Patch(caller);

    public static Type FindType(string name) => Type.GetType(name, throwOnError: true)!;

    /// <summary>Finds a method. The types of its parameters are needed only for overloads.
    /// </summary>
    public static MethodInfo Find(Type type, string name, Type[]? parameters = null) =>
        AccessTools.DeclaredMethod(type, name, parameters) ?? throw new MissingMethodException(
            $"This version of .NET has no {type}.{name}. Update the simulation's hooks.");
}
