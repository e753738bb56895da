using Gossip.Actors.Platform;

namespace Gossip.NodeSimulation;

/// <summary>
/// A process with its own thread pool, clocks, randomness and open files. Whatever its code queues
/// or schedules belongs to it, so it can be paused or killed between any two work items.
/// </summary>
/// <remarks>
/// Processes must not share tasks or cancellation tokens, because a continuation belongs to the
/// process that triggers it. They communicate through the network or through <see cref="Post"/>.
/// </remarks>
internal sealed class SimulatedProcess : SystemServices
{
    /// <summary>A start takes a few thousand. More than this many means a busy loop.</summary>
    private const int WorkItemsAtOneInstantMax = 500_000;

    private readonly List<object> _work = [];
    private readonly Queue<Action> _inputs = [];
    private readonly List<SimulatedWorkLoop> _loops = [];
    private readonly Dice _bytes;
    private readonly Dice _order;
    private readonly Dice _diskTimes;
    private int _pauses;
    private bool _hasTurn;
    private bool _isInTurn;

    public SimulatedProcess(EventLoop loop, Hardware hardware, long seed, string name)
    {
        (Loop, Hardware) = (loop, hardware);
        Clock = new(this);
        _bytes = new(seed, $"{name} bytes");
        _order = new(seed, $"{name} order");
        _diskTimes = new(seed, $"{name} disk");
    }

    public event Action? Exited;

    /// <summary>A step of the store's writer is durable, and may not be reported yet.</summary>
    public event Action? Wrote;

    /// <summary>The process whose code is running; null in the simulation's own code.</summary>
    public static SimulatedProcess? Running => Replacement as SimulatedProcess;

    /// <summary>Gets the unhandled exception that ends the process.</summary>
    public required Action<Exception> OnCrash { get; init; }

    public Action<object>? OnEnqueued { get; init; }

    public EventLoop Loop { get; }

    public Hardware Hardware { get; }

    public ProcessClock Clock { get; }

    public OpenFiles Files { get; } = new();

    /// <summary>The runtime's records of the tasks that have failed in this process.</summary>
    public List<object> TaskFailures { get; } = [];

    public bool HasExited { get; private set; }

    public bool IsPaused => _pauses > 0;

    public override string BootId => $"{Hardware.Name} {Hardware.Reboots}";

    public override TimeSpan ReadSuspendedTime() => Clock.Suspended;

    public override void FillRandom(Span<byte> bytes) => _bytes.NextBytes(bytes);

    public override string MapFileAttribute(string path, string actual) =>
        Hardware.Disk.MapAttribute(path, actual);

    public override IWorkLoop StartLoop(Func<TimeSpan?> step)
    {
        _loops.Add(new(this, _diskTimes, step, () => Wrote?.Invoke()));
        return _loops[^1];
    }

    /// <summary>
    /// Runs the next step of the store's writer, if one waits, in the middle of a work item of
    /// another process. Returns whether it did.
    /// </summary>
    public bool TryOvertake()
    {
        if (HasExited || IsPaused || _isInTurn || !_loops.Exists(loop => loop.TryHurry()))
        {
            return false;
        }

        var overtaken = Replacement;
        RunTurn();
        Replacement = overtaken;
        return true;
    }

    /// <summary>Runs an action in this process, after those that were posted earlier.</summary>
    public void Post(Action input)
    {
        if (!HasExited)
        {
            _inputs.Enqueue(input);
            RequestTurn();
        }
    }

    /// <summary>Starts a task in this process. If it fails, the process crashes.</summary>
    public void Start(Func<Task> work) => Post(async void () => await work());

    /// <summary>Adds a work item of the thread pool.</summary>
    public void Enqueue(object workItem)
    {
        OnEnqueued?.Invoke(workItem);
        _work.Add(workItem);
    }

    public void Pause() => _pauses++;

    public void Resume()
    {
        _pauses--;
        RequestTurn();
    }

    /// <summary>Ends the process at once. None of its code runs any more.</summary>
    public void Kill()
    {
        if (HasExited)
        {
            return;
        }

        HasExited = true;
        if (Running != this)
        {
            ReleaseResources();
        }
    }

    /// <summary>Does the work of the other threads while the caller blocks on a task.</summary>
    /// <exception cref="NotSupportedException">The task needs time or another process.</exception>
    public void RunUntilCompleted(Task task)
    {
        if (_work.Remove(task))
        {
            ThreadHooks.Execute(task);
        }

        while (!task.IsCompleted)
        {
            if (_work.Count == 0)
            {
                throw new NotSupportedException(
                    "A thread blocks on a timer, the disk or the network. Await the task instead.");
            }

            ThreadHooks.Execute(RemoveAnyWorkItem());
        }
    }

    private void RequestTurn()
    {
        if (!_hasTurn)
        {
            _hasTurn = true;
            Loop.Schedule(TimeSpan.Zero, RunTurn);
        }
    }

    private void RunTurn()
    {
        if (HasExited)
        {
            return;
        }

        (Replacement, _isInTurn) = (this, true);
        try
        {
            RunUntilIdle();
        }
        catch (Exception e)
        {
            HasExited = true;
            OnCrash(e);
        }

        Replacement = null;
        (_hasTurn, _isInTurn) = (false, false);
        if (HasExited)
        {
            ReleaseResources();
        }
    }

    private void RunUntilIdle()
    {
        for (var count = 0; !HasExited && !IsPaused && _work.Count + _inputs.Count > 0; count++)
        {
            if (count > WorkItemsAtOneInstantMax)
            {
                throw new InvalidOperationException(
                    $"The process never becomes idle. It has queued {string.Join(", ", _work)}.");
            }

            var isInputNext = _inputs.Count > 0 && _order.Next(_work.Count + 1) == 0;
            ThreadHooks.Execute(isInputNext ? _inputs.Dequeue() : RemoveAnyWorkItem());
        }
    }

    /// <summary>A thread pool promises no order, so the seed chooses one.</summary>
    private object RemoveAnyWorkItem()
    {
        var index = _order.Next(_work.Count);
        var item = _work[index];
        _work.RemoveAt(index);
        return item;
    }

    private void ReleaseResources()
    {
        _work.Clear();
        _inputs.Clear();
        Files.CloseWithoutWriting();
        Exited?.Invoke();
    }
}
