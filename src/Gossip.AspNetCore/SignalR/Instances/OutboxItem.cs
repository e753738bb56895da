namespace Gossip.AspNetCore.SignalR.Instances;

/// <summary>An encoded message on its way into the topic.</summary>
internal sealed class OutboxItem(byte[] encoded, bool isCounted)
{
    private readonly TaskCompletionSource _published =
        new(TaskCreationOptions.RunContinuationsAsynchronously);

    public byte[] Encoded => encoded;

    /// <summary>Whether its loss closes the clients of the instance that misses it.</summary>
    public bool IsCounted => isCounted;

    /// <summary>When it has entered the outbox.</summary>
    public TimeSpan Time { get; set; }

    public Task Published => _published.Task;

    public void Finish(Exception? failure)
    {
        if (failure is null)
        {
            _published.SetResult();
            return;
        }

        // Reading the exception marks it as observed, in case the sender does not wait.
        _published.SetException(failure);
        _ = _published.Task.Exception;
    }
}
