using Gossip.Actors.Platform;

namespace Gossip.NodeSimulation;

/// <summary>
/// Stands in for a dedicated thread. Each step waits for as long as the disk would need, and then
/// happens at one instant.
/// </summary>
internal sealed class SimulatedWorkLoop : IWorkLoop
{
    private const double UsualSecondsMax = 0.003;

    private readonly TaskCompletionSource _ended = new();
    private readonly SimulatedProcess _process;
    private readonly Dice _dice;
    private readonly Func<TimeSpan?> _step;
    private readonly Action _onWorked;
    private bool _isScheduled;

    public SimulatedWorkLoop(
        SimulatedProcess process, Dice dice, Func<TimeSpan?> step, Action onWorked)
    {
        (_process, _dice, _step, _onWorked) = (process, dice, step, onWorked);
        Wake();
    }

    public Task Ended => _ended.Task;

    public void Wake()
    {
        if (_isScheduled || Ended.IsCompleted)
        {
            return;
        }

        _isScheduled = true;
        var longest = UsualSecondsMax + _process.Hardware.Disk.Slowness.TotalSeconds;
        _process.Loop.Schedule(_dice.Seconds(0, longest).Seconds(), () => _process.Post(RunStep));
    }

    /// <summary>Lets a step that waits for its time begin with the next turn of its process.
    /// </summary>
    public bool TryHurry()
    {
        if (_isScheduled)
        {
            _process.Post(RunStep);
        }

        return _isScheduled;
    }

    private void RunStep()
    {
        if (!_isScheduled)
        {
            return;
        }

        _isScheduled = false;
        if (_step() is not { } sleep)
        {
            _ended.SetResult();
        }
        else if (sleep == TimeSpan.Zero)
        {
            _onWorked();
            Wake();
        }
        else if (sleep != Timeout.InfiniteTimeSpan)
        {
            _process.Loop.Schedule(sleep, Wake);
        }
    }
}
