using System.Collections.Concurrent;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Runtime.Loader;
using Gossip.Actors;
using Gossip.Tests.Storage;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.Tests.Seats;

/// <summary>Instances of release 0.6.0, whose seats have tables of their own.</summary>
/// <remarks>
/// They run in this process, on the libraries that <c>.ci/release</c> has built. A lambda that is
/// given to them runs in a second copy of this assembly, which is bound to those libraries. So it
/// can only call public members that the release has, and capture and return types of .NET.
/// </remarks>
internal sealed class OldInstances(string database) : IAsyncDisposable
{
    private static readonly string Folder =
        Path.Combine(SourceTree.Root, "artifacts", "releases", "7d59997a");

    private static readonly Lazy<Module> Copy = new(() => new ReleaseContext()
        .LoadFromAssemblyPath(typeof(OldInstances).Assembly.Location).ManifestModule);

    private readonly ConcurrentBag<Instance> _started = [];

    /// <summary>Why they cannot run on this machine; null if they can.</summary>
    public static string? Obstacle => PostgresServer.Programs is null
        ? "There is no PostgreSQL server: apt-get install postgresql"
        : File.Exists(Path.Combine(Folder, "Gossip.Actors.dll"))
            ? null
            : "Release 0.6.0 is not built. Run: .ci/release 7d59997a";

    public string Database => database;

    public async Task<Instance> StartAsync(Func<GossipOptions, GossipOptions>? with = null)
    {
        var node = await (Task<IAsyncDisposable>)Call(
            StartNodeAsync, database, Translate(with ?? (same => same)));
        var instance = new Instance(node);
        _started.Add(instance);
        return instance;
    }

    public Task<object?> QueryAsync(string sql) => PostgresServer.QueryAsync(database, sql);

    public async ValueTask DisposeAsync() =>
        await Task.WhenAll(_started.Select(instance => instance.DisposeAsync().AsTask()));

    private static async Task<IAsyncDisposable> StartNodeAsync(
        string database, Func<GossipOptions, GossipOptions> with)
    {
        var parts = new GossipDependencies();
        parts.Messages.Add<Order>("order");
        parts.Messages.Add<EventWriter.Written>("written");
        var options = new GossipOptions
        {
            SharedDatabase = database,
            ApplicationName = "shop",
            Listen = "127.0.0.1:0",
            Times = new()
            {
                HandshakeTimeout = TimeSpan.FromMinutes(1),
                IdleTimeout = TimeSpan.FromMinutes(1),
                StopTimeout = TimeSpan.FromMinutes(1),
                RoundInterval = TimeSpan.FromSeconds(0.2),
            },
        };
        return await GossipNode.StartAsync(
            with(options), parts, NullLoggerFactory.Instance, TimeProvider.System);
    }

    private static object Call(Delegate work, params object[] arguments) =>
        Translate(work).DynamicInvoke(arguments)!;

    private static Delegate Translate(Delegate work)
    {
        var method = (MethodInfo)Copy.Value.ResolveMethod(work.Method.MetadataToken)!;
        var type = work.GetType().GetGenericTypeDefinition().MakeGenericType(
            [.. method.GetParameters().Select(one => one.ParameterType), method.ReturnType]);
        return method.CreateDelegate(type, work.Target is { } closure ? Translate(closure) : null);
    }

    /// <summary>Leaves out the captured variables whose types belong to this build.</summary>
    private static object Translate(object closure)
    {
        var type = Copy.Value.ResolveType(closure.GetType().MetadataToken);
        var copy = RuntimeHelpers.GetUninitializedObject(type);
        foreach (var field in type.GetFields(BindingFlags.Instance | BindingFlags.Public))
        {
            var value = closure.GetType().GetField(field.Name)!.GetValue(closure);
            if (field.FieldType.IsInstanceOfType(value))
            {
                field.SetValue(copy, value);
            }
            else if (value?.GetType().IsDefined(typeof(CompilerGeneratedAttribute)) == true)
            {
                field.SetValue(copy, Translate(value));
            }
        }

        return copy;
    }

    internal sealed class Instance(IAsyncDisposable node) : IAsyncDisposable
    {
        public Task RunAsync(Func<GossipNode, Task> work) => (Task)Call(work, node);

        public Task<T> AskAsync<T>(Func<GossipNode, Task<T>> work) => (Task<T>)Call(work, node);

        public ValueTask DisposeAsync() => node.DisposeAsync();
    }

    /// <summary>The runtime has newer versions of the libraries that begin with System.</summary>
    private sealed class ReleaseContext : AssemblyLoadContext
    {
        protected override Assembly? Load(AssemblyName assemblyName)
        {
            var file = Path.Combine(Folder, $"{assemblyName.Name}.dll");
            return assemblyName.Name!.Split('.')[0] != "System" && File.Exists(file)
                ? LoadFromAssemblyPath(file)
                : null;
        }
    }
}

/// <summary>A fact that is skipped unless <see cref="OldInstances"/> can run.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class ImportFactAttribute : FactAttribute
{
    public ImportFactAttribute() => Skip = OldInstances.Obstacle;
}

/// <summary>A theory that is skipped unless <see cref="OldInstances"/> can run.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class ImportTheoryAttribute : TheoryAttribute
{
    public ImportTheoryAttribute() => Skip = OldInstances.Obstacle;
}
