using System.Reflection;
using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;

namespace Gossip.TestKit.Contracts;

/// <summary>The base of the store's checks. Each starts with one joined, empty topic.</summary>
internal abstract class StoreChecks
{
    protected static readonly CancellationToken Go = CancellationToken.None;
    protected static readonly TopicName Topic = new("contract");

    private Func<Task<IEntryStore>> _open = null!;
    private IEntryStore? _store;

    protected IEntryStore Store => _store!;

    protected TestLog Log { get; } = new(Topic, 1);

    protected TopicId Id => Log.Topic;

    protected long Generation { get; private set; } = 1;

    public static async Task RunAsync(MethodInfo check, Func<Task<IEntryStore>> open)
    {
        var checks = (StoreChecks)Activator.CreateInstance(check.DeclaringType!)!;
        checks._open = open;
        try
        {
            await checks.ReopenAsync();
            await checks.Store.JoinAsync(Topic, null, Go);
            await checks.LoadAsync();
            await CheckList.RunAsync(check, checks);
        }
        finally
        {
            await checks.CloseAsync();
        }
    }

    protected static Did AuthorOf(byte number) => new TestLog(Topic, number).Id.Author;

    protected static Erasure ErasureOf(Entry entry, byte by) =>
        new(entry.Dot, entry.Id, AuthorOf(by), new byte[SignedHeader.SignatureBytes]);

    protected async Task ReopenAsync()
    {
        await CloseAsync();
        _store = await _open();
    }

    protected Task<TopicRecord> LoadAsync() => Store.LoadAsync(Topic, ++Generation, Go);

    protected Task CommitAsync(TopicCommit commit) => Store.CommitAsync(commit, Generation, Go);

    protected async Task<IEnumerable<long>> PositionsAsync(long after) =>
        (await Store.ReadDeliveredAsync(Id, after, 9999, int.MaxValue, Go))
        .Select(d => d.Position);

    private ValueTask CloseAsync() =>
        Interlocked.Exchange(ref _store, null)?.DisposeAsync() ?? default;
}
