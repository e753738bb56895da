using System.Reflection;
using System.Runtime.CompilerServices;
using HarmonyLib;

namespace Gossip.NodeSimulation;

/// <summary>
/// Lets Harmony 2.4 run on .NET 11, which it does not know (github.com/MonoMod/MonoMod/pull/307).
/// </summary>
/// <remarks>
/// Harmony's hook into the JIT compiler depends on the version. That hook restores patches after a
/// method is compiled again, which does not happen without tiered compilation. This proxy passes
/// for Harmony's support of .NET 10, but hides the interface through which the hook is installed.
/// </remarks>
#pragma warning disable CA1852 // DispatchProxy derives from this class.
internal class HarmonyRuntime : DispatchProxy
#pragma warning restore CA1852
{
    private object? _runtime;

    public static void Install()
    {
        var platform = FindType("PlatformTriple");
        var system = Call("CreateCurrentSystem");
        var processor = Call("CreateCurrentArchitecture", system);
        var proxy = (HarmonyRuntime)Create(FindType("IRuntime"), typeof(HarmonyRuntime));
        proxy._runtime =
            Activator.CreateInstance(FindType("Runtimes.Core100Runtime"), system, processor);
        Call("SetPlatformTriple", Activator.CreateInstance(platform, processor, system, proxy));

        object? Call(string method, params object?[] arguments) =>
            Hook.Find(platform, method).Invoke(null, arguments);
    }

    protected override object? Invoke(MethodInfo? targetMethod, object?[]? args)
    {
        // Harmony's own way to compile a method needs a private member that .NET 11 lacks.
        if (targetMethod!.Name == "Compile")
        {
            var handle = Traverse.Create(_runtime).Method("GetMethodHandle", [typeof(MethodBase)]);
            RuntimeHelpers.PrepareMethod(handle.GetValue<RuntimeMethodHandle>(args![0]));
            return null;
        }

        return targetMethod.Invoke(_runtime, args);
    }

    private static Type FindType(string name) =>
        typeof(Harmony).Assembly.GetType($"MonoMod.Core.Platforms.{name}", throwOnError: true)!;
}
