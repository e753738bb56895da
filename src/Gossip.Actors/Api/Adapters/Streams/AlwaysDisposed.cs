namespace Gossip.Actors.Api.Adapters.Streams;

/// <summary>
/// Disposes of an enumerator after its pending read has ended. Akka.Streams disposes of it during
/// the read, which an async iterator refuses; a subscription would then keep its reader for ever.
/// </summary>
internal sealed class AlwaysDisposed<T>(IAsyncEnumerable<T> items) : IAsyncEnumerable<T>
{
    public IAsyncEnumerator<T> GetAsyncEnumerator(CancellationToken cancellationToken = default) =>
        new Enumerator(items.GetAsyncEnumerator(cancellationToken));

    private sealed class Enumerator(IAsyncEnumerator<T> inner) : IAsyncEnumerator<T>
    {
        private Task _read = Task.CompletedTask;

        public T Current => inner.Current;

        public ValueTask<bool> MoveNextAsync()
        {
            var read = inner.MoveNextAsync().AsTask();
            _read = read;
            return new(read);
        }

        public async ValueTask DisposeAsync()
        {
            await _read.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await inner.DisposeAsync().ConfigureAwait(false);
        }
    }
}
