using System.Runtime.CompilerServices;
using System.Runtime.ExceptionServices;
using HarmonyLib;

namespace Gossip.NodeSimulation;

/// <summary>Keeps all work of a simulated process on the simulation's thread.</summary>
internal static class ThreadHooks
{
    private static readonly Type Pool = Hook.FindType("System.Threading.ThreadPoolWorkQueue");
    private static readonly Type TaskFailure =
        Hook.FindType("System.Threading.Tasks.TaskExceptionHolder");

    private static readonly Action<object, Thread> Dispatch =
        Hook.Find(Pool, "DispatchWorkItem").CreateDelegate<Action<object, Thread>>();

    private static readonly ExecutionContext EmptyContext = ExecutionContext.Capture()!;

    private static readonly string[] CacheTypes =
    [
        "LinqToDB.Internal.Cache.", "LinqToDB.Internal.Linq.QueryCache",
        "Microsoft.Extensions.Caching.Memory.MemoryCache",
    ];

    public static void Install()
    {
        Hook.Before(Hook.Find(Pool, "Enqueue"), Enqueue);
        Hook.Before(Hook.Find(typeof(Task), "InternalWaitCore"), RunOtherWork);
        Hook.Before(Hook.Find(typeof(Thread), "Initialize", []), RefuseThread);
        Hook.After(Hook.Find(TaskFailure, "AddFaultException"), RecordFailure);
    }

    /// <summary>Runs an action or a work item without the context of earlier work.</summary>
    public static void Execute(object work) => ExecutionContext.Run(
        EmptyContext,
        static work =>
        {
            SynchronizationContext.SetSynchronizationContext(null);
            if (work is Action action)
            {
                action();
            }
            else
            {
                Dispatch(work!, Thread.CurrentThread);
            }
        },
        work);

    /// <summary>Names a work item, if possible by the actor whose mailbox it is.</summary>
    public static string Describe(object work)
    {
        var handedOff = Traverse.Create(work).Field("<first>P").GetValue();
        var actor = Traverse.Create(handedOff ?? work).Field("_actor").Property("Self").GetValue();
        var method = work.GetType() == typeof(Task) ? ActionOf((Task)work)?.Method : null;
        return $"{actor ?? method?.DeclaringType ?? work.GetType()} {method?.Name}";
    }

    /// <summary>Unlike the runtime's event, this does not depend on garbage collection.</summary>
    public static IEnumerable<(Exception Error, Type Task)> FindUnobserved(
        SimulatedProcess process) =>
        from failure in process.TaskFailures.Distinct().Select(Traverse.Create)
        where !failure.Field<bool>("m_isHandled").Value
        from thrown in failure.Field<List<ExceptionDispatchInfo>>("m_faultExceptions").Value
        select (thrown.SourceException, failure.Field<Task>("m_task").Value.GetType());

    private static bool Enqueue(object callback)
    {
        var process = SimulatedProcess.Running;
        if (!IsCacheCleanup(callback))
        {
            process?.Enqueue(callback);
        }

        return process is null;
    }

    /// <summary>
    /// EF Core and Linq To DB have static caches, so the time of their next cleanup depends on
    /// earlier runs. It only frees memory, and can be left out.
    /// </summary>
    private static bool IsCacheCleanup(object work) => work.GetType() == typeof(Task)
        && ActionOf((Task)work)?.Method.DeclaringType?.FullName is { } owner
        && CacheTypes.Any(cache => owner.StartsWith(cache, StringComparison.Ordinal));

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "m_action")]
    private static extern ref Delegate? ActionOf(Task task);

    private static void RunOtherWork(Task __instance) =>
        SimulatedProcess.Running?.RunUntilCompleted(__instance);

    private static void RecordFailure(object __instance) =>
        SimulatedProcess.Running?.TaskFailures.Add(__instance);

    private static void RefuseThread()
    {
        if (SimulatedProcess.Running is not null)
        {
            throw new NotSupportedException(
                "A thread would make the run unrepeatable. Use SystemServices.StartLoop.");
        }
    }
}
