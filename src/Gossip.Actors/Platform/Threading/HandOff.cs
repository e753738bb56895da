using System.Diagnostics;

namespace Gossip.Actors.Platform.Threading;

/// <summary>
/// Lets a thread of the pool continue with the work that it has just caused. A message passes
/// several actors in a row, and waking a thread for each of them costs more than most of them do.
/// A thread keeps only one item for itself, so further items still run in parallel. Source: the
/// "runnext" slot of Go's scheduler, and the LIFO slot of Tokio.
/// </summary>
/// <remarks>Work that runs in this way must never block on other work.</remarks>
internal static class HandOff
{
    /// <summary>After this time, a thread leaves the next item to the pool, for fairness.</summary>
    private static readonly TimeSpan TurnMax = TimeSpan.FromMilliseconds(2);

    /// <summary>
    /// The context in which the pool runs an item; null until it has run one. The caller's context
    /// would pass its trace and its logging scopes on to unrelated actors.
    /// </summary>
    private static ExecutionContext? _emptyContext;

    [ThreadStatic]
    private static bool _isInTurn;

    [ThreadStatic]
    private static IThreadPoolWorkItem? _next;

#pragma warning disable RS0030 // A turn shares out real processor time, among all nodes.
    public static long Now => Stopwatch.GetTimestamp();

    /// <summary>Whether work that began at an earlier <see cref="Now"/> may go on.</summary>
    public static bool HasTimeLeft(long start) => Stopwatch.GetElapsedTime(start) < TurnMax;
#pragma warning restore RS0030

    /// <summary>Runs an item after the current one on this thread, or else in the pool.</summary>
    public static void Schedule(IThreadPoolWorkItem work)
    {
        if (_isInTurn && _next is null)
        {
            _next = work;
        }
        else
        {
            Queue(work);
        }
    }

    /// <summary>Passes the kept item to the pool. Call it before work that may be long.</summary>
    public static void Release()
    {
        if (_next is { } work)
        {
            _next = null;
            Queue(work);
        }
    }

    /// <summary>
    /// Runs an action, and then the items that follow from it. A thread that does not belong to the
    /// pool has another job, and runs only the action. So does one with an application's scheduler
    /// or context, which the items must not inherit.
    /// </summary>
    public static void Run<T>(Action<T> action, T state)
    {
        if (_isInTurn || !Thread.CurrentThread.IsThreadPoolThread
            || SynchronizationContext.Current is not null
            || TaskScheduler.Current != TaskScheduler.Default)
        {
            action(state);
        }
        else
        {
            RunWhileFree(action, state, static () => true);
        }
    }

    /// <summary>
    /// Runs an action, and then the items that follow from it, for as long as the thread has no
    /// work of its own. Do not call it from such an item.
    /// </summary>
    public static void RunWhileFree<T>(Action<T> action, T state, Func<bool> isFree)
    {
        var start = Now;
        _isInTurn = true;
        try
        {
            action(state);
            while (_next is { } work && _emptyContext is { } context && HasTimeLeft(start)
                && isFree())
            {
                _next = null;
                ExecutionContext.Run(
                    context, static item => ((IThreadPoolWorkItem)item!).Execute(), work);
            }
        }
        finally
        {
            _isInTurn = false;
            Release();
        }
    }

    private static void Queue(IThreadPoolWorkItem work) =>
        ThreadPool.UnsafeQueueUserWorkItem(new Turn(work), preferLocal: true);

    private sealed class Turn(IThreadPoolWorkItem first) : IThreadPoolWorkItem
    {
        public void Execute()
        {
            _emptyContext ??= ExecutionContext.Capture();
            Run(static work => work.Execute(), first);
        }
    }
}
