using System.Collections.Concurrent;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Storage;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.EntityFrameworkCore;

/// <summary>
/// Wraps the retrying execution strategy of a context, so that a repeated block begins without the
/// entities and messages of the run that has failed.
/// </summary>
internal sealed class RestoringStrategies(
    IServiceProvider services, IDbContextOptions options, ICurrentDbContext current)
    : IExecutionStrategyFactory
{
    /// <summary>Creates the factory that this one replaces, for each kind of provider.</summary>
    private static readonly ConcurrentDictionary<Type, ObjectFactory> Replaced = [];

    private readonly IExecutionStrategyFactory _inner = (IExecutionStrategyFactory)Replaced
        .GetOrAdd(ProviderOf(options).GetType(), FindReplaced, options)(services, null);

    /// <summary>A factory that the application has chosen stays in place.</summary>
    public static DbContextOptionsBuilder AddTo(DbContextOptionsBuilder context) =>
        context.Options.FindExtension<CoreOptionsExtension>()?.ReplacedServices?.Keys
            .Any(key => key.Item1 == typeof(IExecutionStrategyFactory)) == true
            ? context
            : context.ReplaceService<IExecutionStrategyFactory, RestoringStrategies>();

    public IExecutionStrategy Create()
    {
        var strategy = _inner.Create();
        return strategy is ExecutionStrategy
            ? new Restoring(strategy, current.Context, services)
            : strategy;
    }

    private static IDbContextOptionsExtension ProviderOf(IDbContextOptions options) =>
        options.Extensions.First(extension => extension.Info.IsDatabaseProvider);

    private static ObjectFactory FindReplaced(Type provider, IDbContextOptions options)
    {
        var all = new ServiceCollection();
        ProviderOf(options).ApplyServices(all);
        var own = all.Last(service => service.ServiceType == typeof(IExecutionStrategyFactory));
        return own.ImplementationType is { } type
            ? ActivatorUtilities.CreateFactory(type, [])
            : (scope, _) => own.ImplementationInstance ?? own.ImplementationFactory!(scope);
    }

    private sealed class Restoring(
        IExecutionStrategy inner, DbContext db, IServiceProvider services) : IExecutionStrategy
    {
        public bool RetriesOnFailure => inner.RetriesOnFailure;

        /// <summary>EF Core repeats its own queries and saves with one instance.</summary>
        private bool RepeatsBlocks =>
            inner.RetriesOnFailure && services.GetService<IExecutionStrategy>() != this;

        public TResult Execute<TState, TResult>(
            TState state, Func<DbContext, TState, TResult> operation,
            Func<DbContext, TState, ExecutionResult<TResult>>? verifySucceeded)
        {
            if (!RepeatsBlocks)
            {
                return inner.Execute(state, operation, verifySucceeded);
            }

            using var before = TrackerSnapshot.Take(db);
            var runs = 0;
            return inner.Execute(state, Run, verifySucceeded);

            TResult Run(DbContext context, TState passed)
            {
                RestoreIfRepeated(before, ++runs);
                return operation(context, passed);
            }
        }

        public Task<TResult> ExecuteAsync<TState, TResult>(
            TState state, Func<DbContext, TState, CancellationToken, Task<TResult>> operation,
            Func<DbContext, TState, CancellationToken, Task<ExecutionResult<TResult>>>?
                verifySucceeded,
            CancellationToken cancellationToken = default)
        {
            return RepeatsBlocks
                ? RepeatAsync()
                : inner.ExecuteAsync(state, operation, verifySucceeded, cancellationToken);

            async Task<TResult> RepeatAsync()
            {
                using var before = TrackerSnapshot.Take(db);
                var runs = 0;
                return await inner.ExecuteAsync(state, RunAsync, verifySucceeded, cancellationToken)
                    .ConfigureAwait(false);

                Task<TResult> RunAsync(DbContext context, TState passed, CancellationToken stop)
                {
                    RestoreIfRepeated(before, ++runs);
                    return operation(context, passed, stop);
                }
            }
        }

        private static void RestoreIfRepeated(TrackerSnapshot before, int run)
        {
            if (run > 1)
            {
                before.Restore();
            }
        }
    }
}
