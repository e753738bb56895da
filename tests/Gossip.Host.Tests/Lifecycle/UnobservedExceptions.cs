using System.Collections.Concurrent;

namespace Gossip.Host.Tests.Lifecycle;

/// <summary>
/// Collects the failures of tasks that nobody has awaited. It sees the whole process, so its tests
/// must run alone. A task that a timer still references is noticed only in a later test.
/// </summary>
internal sealed class UnobservedExceptions : IDisposable
{
    private readonly ConcurrentQueue<Exception> _exceptions = new();

    public UnobservedExceptions()
    {
        // The tasks of earlier tests must not count.
        FinalizeTasks();
        TaskScheduler.UnobservedTaskException += Add;
    }

    public IReadOnlyList<Exception> Collect()
    {
        FinalizeTasks();
        return [.. _exceptions];
    }

    public void Dispose() => TaskScheduler.UnobservedTaskException -= Add;

    private static void FinalizeTasks()
    {
        GC.Collect();
        GC.WaitForPendingFinalizers();
    }

    private void Add(object? sender, UnobservedTaskExceptionEventArgs e) =>
        _exceptions.Enqueue(e.Exception);
}
