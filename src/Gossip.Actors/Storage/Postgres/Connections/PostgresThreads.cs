namespace Gossip.Actors.Storage.Postgres.Connections;

/// <summary>
/// Runs calls that block until the server answers. In the thread pool, a few that a silent server
/// holds would delay the application's requests and probes by seconds. Each call gets a thread at
/// once, so the number of connections limits the number of threads.
/// </summary>
internal sealed class PostgresThreads : TaskScheduler
{
    /// <summary>A seat is renewed every second, which keeps a thread.</summary>
    private static readonly TimeSpan IdleMax = TimeSpan.FromSeconds(10);

    private static readonly PostgresThreads Instance = new();

    private readonly Queue<Task> _waiting = new();
    private int _idle;

    /// <summary>Canceling prevents only work that has not begun.</summary>
    public static Task<T> RunAsync<T>(Func<T> work, CancellationToken stop) =>
        Task.Factory.StartNew(
            work, stop,
            TaskCreationOptions.RunContinuationsAsynchronously | TaskCreationOptions.HideScheduler,
            Instance);

    protected override void QueueTask(Task task)
    {
        lock (_waiting)
        {
            _waiting.Enqueue(task);
            if (_idle >= _waiting.Count)
            {
                Monitor.Pulse(_waiting);
                return;
            }
        }

#pragma warning disable RS0030 // A real server is never simulated.
        new Thread(Work) { IsBackground = true, Name = "gossip-postgres" }.UnsafeStart();
#pragma warning restore RS0030
    }

    protected override bool TryExecuteTaskInline(Task task, bool taskWasPreviouslyQueued) => false;

    protected override IEnumerable<Task>? GetScheduledTasks() => null;

    private void Work()
    {
        while (TakeNext() is { } task)
        {
            TryExecuteTask(task);
        }
    }

    private Task? TakeNext()
    {
        lock (_waiting)
        {
            var isWanted = true;
            while (_waiting.Count == 0 && isWanted)
            {
                _idle++;
                isWanted = Monitor.Wait(_waiting, IdleMax);
                _idle--;
            }

            return _waiting.TryDequeue(out var task) ? task : null;
        }
    }
}
