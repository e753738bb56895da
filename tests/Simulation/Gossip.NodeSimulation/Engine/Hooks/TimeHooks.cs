using System.Diagnostics;
using System.Runtime.CompilerServices;
using Akka.Util;
using HarmonyLib;

namespace Gossip.NodeSimulation;

/// <summary>Makes the system's clocks and timers those of the running process.</summary>
internal static class TimeHooks
{
    private const uint Never = uint.MaxValue;

    private static readonly ConditionalWeakTable<ITimer, StackTrace> Origins = [];

    private static readonly Type Timer = Hook.FindType("System.Threading.TimerQueueTimer");

    private static readonly AccessTools.FieldRef<object, bool> Canceled =
        AccessTools.FieldRefAccess<bool>(Timer, "_canceled");

    private static readonly string[] StopwatchMethods =
    [
        "Start", "StartNew", "Restart", "Stop", "get_ElapsedTicks", "get_ElapsedTimeSpanTicks",
        "get_Elapsed", "get_ElapsedMilliseconds",
    ];

    public static void Install()
    {
        Hook.Before(Hook.Find(Timer, "Change", [typeof(uint), typeof(uint)]), SetTimer);
        Hook.After(Hook.Find(typeof(DateTime), "get_UtcNow"), ReadWallClock);
        Hook.Recompile(Hook.Find(typeof(DateTimeOffset), "get_UtcNow"));
        Hook.Recompile(Hook.Find(typeof(TimeProvider), nameof(TimeProvider.GetUtcNow)));

        Hook.Before(Hook.Find(typeof(Stopwatch), nameof(Stopwatch.GetTimestamp)), ReadTimestamp);
        Hook.Recompile(Hook.Find(typeof(Stopwatch), "GetElapsedTime", [typeof(long)]));
        Hook.Recompile(Hook.Find(typeof(TimeProvider), nameof(TimeProvider.GetTimestamp)));
        foreach (var name in StopwatchMethods)
        {
            Hook.Recompile(Hook.Find(typeof(Stopwatch), name));
        }

        // Akka.NET has one stopwatch, whose start must not depend on which story ran first.
        var akkaClock = typeof(ThreadLocalRandom).Assembly.GetType("Akka.Util.MonotonicClock");
        var stopwatch = (Stopwatch)AccessTools.Field(akkaClock, "Stopwatch").GetValue(null)!;
        AccessTools.FieldRefAccess<Stopwatch, long>(stopwatch, "_startTimeStamp") = 0;
    }

    public static bool IsDisposed(ITimer timer) => Canceled(timer);

    public static string Describe(ITimer timer)
    {
        var fields = Traverse.Create(timer);

        // The timer of a cancellation source is best known by who waits for the cancellation.
        var waiter = fields.Field("_state").Field("_registrations").Field("Callbacks")
            .Field("Callback").GetValue();
        var callback = (Delegate)(waiter ?? fields.Field("_timerCallback").GetValue());
        var origin = Origins.TryGetValue(timer, out var stack)
            ? $"\n{stack}"
            : $" (set {Trace.DetailsVariable}=1 to see who has started it)";
        return $"{callback.Method.DeclaringType}.{callback.Method.Name}{origin}";
    }

    private static bool SetTimer(ITimer __instance, uint dueTime, uint period, ref bool __result)
    {
        if (SimulatedProcess.Running is not { } process)
        {
            return true;
        }

        if (Trace.HasDetails)
        {
            Origins.GetOrAdd(__instance, _ => new());
        }

        __result = !IsDisposed(__instance);
        process.Clock.Set(
            __instance,
            dueTime == Never ? null : TimeSpan.FromMilliseconds(Math.Max(dueTime, 1)),
            period is Never or 0 ? null : TimeSpan.FromMilliseconds(period));
        return false;
    }

    private static void ReadWallClock(ref DateTime __result) =>
        __result = SimulatedProcess.Running?.Clock.GetUtcNow().UtcDateTime ?? __result;

    private static bool ReadTimestamp(ref long __result)
    {
        if (SimulatedProcess.Running is not { } process)
        {
            return true;
        }

        __result = process.Clock.Uptime.Ticks * (Stopwatch.Frequency / TimeSpan.TicksPerSecond);
        return false;
    }
}
