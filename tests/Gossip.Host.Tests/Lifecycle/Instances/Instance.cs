namespace Gossip.Host.Tests.Lifecycle.Instances;

/// <summary>One run of an application in one of the hosts, with all features of that host.
/// </summary>
internal abstract class Instance : IAsyncDisposable
{
    public Work Work { get; } = new();

    /// <summary>False if the handlers are clients in another process.</summary>
    public virtual bool WaitsForHandlers => true;

    public virtual IServiceProvider Services =>
        throw new NotSupportedException("This host has no services.");

    public static Instance Create(Cell cell, Site site) => cell.Host switch
    {
        HostKind.Node => new NodeInstance(cell.Ending, site),
        HostKind.Command => new CommandInstance(site),
        _ => new HostedInstance(cell, site),
    };

    public abstract Task StartAsync();

    /// <summary>Causes a start to fail, and then does what the host's users do after that.
    /// </summary>
    /// <param name="useNode">Runs before the failure, if the host lets an application do so.
    /// </param>
    public abstract Task FailToStartAsync(Func<Task> useNode);

    public abstract Task PublishAsync(string topic, string text);

    /// <summary>Ends the instance in the way of its cell, and returns when a process could exit.
    /// </summary>
    public abstract Task EndAsync();

    /// <summary>Cleans up, also if a cell has failed before the ending.</summary>
    public async ValueTask DisposeAsync()
    {
        Work.Release();
        await CleanUpAsync().WaitAsync(Site.Deadline).ConfigureAwait(
            ConfigureAwaitOptions.SuppressThrowing
            | ConfigureAwaitOptions.ContinueOnCapturedContext);
    }

    protected abstract Task CleanUpAsync();
}
