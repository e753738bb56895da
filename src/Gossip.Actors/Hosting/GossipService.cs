using Akka.Actor;
using Akka.Hosting;
using Gossip.Actors.Api.Packages;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.Actors.Hosting;

/// <summary>
/// Runs a node in an actor system of its own. It starts with the host, or when a service needs it
/// earlier, and shuts down after the hosted services that have injected it.
/// </summary>
internal sealed class GossipService : IHostedService, IHostedPart, IAsyncDisposable
{
    private readonly IServiceProvider _services;
    private readonly GossipBuilder _builder;
    private readonly Func<Task<GossipNode>> _startNode;
    private readonly CancellationTokenSource _abort = new();
    private readonly TaskCompletionSource<GossipNode> _started =
        new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>A preparation can itself need the node, which then must not wait for it.</summary>
    private readonly TaskCompletionSource _needed =
        new(TaskCreationOptions.RunContinuationsAsynchronously);

    private volatile Lazy<Task<GossipNode>> _node;
    private volatile Task _prepared = Task.CompletedTask;
    private bool _stopsLast;

    public GossipService(
        IServiceProvider services, GossipBuilder builder,
        Func<IServiceProvider, OptionsSource> source)
    {
        (_services, _builder) = (services, builder);
        _startNode = () => StartNodeAsync(source);
        _node = new(_startNode);
    }

    /// <summary>Completes when the node runs and its topic actors are attached.</summary>
    /// <remarks>An inspected host starts nothing, so a caller would wait forever.</remarks>
    public Task<GossipNode> Started => HostInspection.IsActive ? _node.Value : _started.Task;

    /// <summary>The node's system, which handlers may need while others are attached.</summary>
    /// <exception cref="GossipException">not-started, or why the node could not start.</exception>
    public ActorSystem System => _node.IsValueCreated && _node.Value.IsCompleted
        ? _node.Value.GetAwaiter().GetResult().System
        : throw HostedGossip.NotStarted;

    /// <summary>Starts the node if it has not started yet. Actors wait for the host.</summary>
    public Task<GossipNode> StartNodeAsync()
    {
        _needed.TrySetResult();
        return _node.Value;
    }

    /// <summary>
    /// Starts the node although the application has not asked for it, and blocks. After a failure,
    /// the host tries again, because the application may still have to prepare the node's store.
    /// </summary>
    public GossipNode StartNodeTentatively()
    {
        try
        {
            return StartNodeAsync().GetAwaiter().GetResult();
        }
        catch
        {
            _node = new(_startNode);
            throw;
        }
    }

    public async Task StartAsync(CancellationToken cancellationToken)
    {
        if (HostInspection.IsActive)
        {
            return;
        }

        try
        {
            using var aborting = cancellationToken.Register(_abort.Cancel);
            _prepared = StartPreparations.BeginAll(_builder.Services!, _services, GetType())
                .ObserveFailure();
            var node = await _node.Value.ConfigureAwait(false);
            await _prepared.WaitAsync(cancellationToken).ConfigureAwait(false);
            await _builder.AttachAsync(node, _services, cancellationToken).ConfigureAwait(false);
            _started.TrySetResult(node);
        }
        catch (Exception e)
        {
            _started.TrySetException(e);
            await DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>
    /// A host that calls this method also calls <see cref="CloseAsync"/>. Services that use only
    /// <see cref="HostedGossip"/> keep the order of registration, because one of them may be
    /// waiting for the node to stop.
    /// </summary>
    public Task FinishAsync(CancellationToken late)
    {
        _stopsLast = _services.GetRequiredService<HostedGossip>().IsUsedInAnyOrder;
        return Task.CompletedTask;
    }

    /// <summary>
    /// Ignores the token, because another service may have used up the host's time. The node's stop
    /// timeout limits the wait.
    /// </summary>
    public Task StopAsync(CancellationToken cancellationToken) =>
        _stopsLast ? Task.CompletedTask : CloseAsync();

    public Task CloseAsync() => DisposeAsync().AsTask();

    public async ValueTask DisposeAsync()
    {
        await _abort.CancelAsync().ConfigureAwait(false);
        if (_started.TrySetException(GossipSetup.NeverStarted()))
        {
            // Marks the exception as observed, in case no caller awaits the node.
            _ = _started.Task.Exception;
        }

        if (!_node.IsValueCreated)
        {
            return;
        }

        await ((Task)_node.Value).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (_node.Value.IsCompletedSuccessfully)
        {
            var node = await _node.Value.ConfigureAwait(false);
            await node.DisposeAsync().ConfigureAwait(false);
        }
    }

    private async Task<GossipNode> StartNodeAsync(Func<IServiceProvider, OptionsSource> sourceOf)
    {
        if (_abort.IsCancellationRequested)
        {
            throw GossipSetup.NeverStarted();
        }

        var source = HostInspection.IsActive ? StandInNode.Source : sourceOf(_services);
        var parts = _builder.PartsOf(_services) with
        {
            HostName = _services.GetService<IHostEnvironment>()?.ApplicationName,
            FindHostTime = _ => HostSettings.FindShutdownTimeout(_services),
            Copies = CopyGuard.Of(_services.GetService<HostBuilderContext>()),
            StartGate = Task.WhenAny(_prepared, _needed.Task).Unwrap().ObserveFailure(),
            ConsumerStarts = HostInspection.IsActive ? [] : [Started],
        };
        var logs = _services.GetService<ILoggerFactory>() ?? NullLoggerFactory.Instance;
        var time = Clocks.Of(_services);
        var logger = logs.CreateLogger(HostingLog.Category);
        source.Review(_services, hocon: null).ForEach(logger.SettingIgnored);
        var options = source.Options;
        if (_services.GetService<INodeAdjustment>() is { } adjustment)
        {
            (options, parts) = adjustment.Apply(options, parts);
        }

        // The caller may be an actor, whose context must not become the node's.
        var node = await Task.Run(
            () => GossipNode.StartAsync(options, parts, logs, time, _abort.Token),
            CancellationToken.None).ConfigureAwait(false);
        NodeStartup.ConnectToHost(node, _services, _builder.HasResponders);
        ActorRegistry.For(node.System).Register<GossipNode>(node.Supervisor);
        return node;
    }
}
