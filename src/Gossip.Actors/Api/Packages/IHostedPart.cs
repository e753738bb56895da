namespace Gossip.Actors.Api.Packages;

/// <summary>
/// A part that surrounds the hosted services of an application, whatever the order of their
/// registration. Register it with <see cref="HostBridge"/>.
/// </summary>
internal interface IHostedPart
{
    /// <summary>Is called before the first hosted service starts.</summary>
    void NoteHostStart()
    {
    }

    /// <summary>Begins to take work, after all hosted services have started.</summary>
    Task OpenAsync(CancellationToken stop) => Task.CompletedTask;

    /// <summary>Finishes its work and sends what it has queued, before any of them stops.</summary>
    /// <param name="late">Is canceled when the host's time is up.</param>
    Task FinishAsync(CancellationToken late);

    /// <summary>Is called after the last hosted service has stopped.</summary>
    Task CloseAsync() => Task.CompletedTask;
}
