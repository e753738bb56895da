using Gossip.Actors.Protocol;
using Gossip.Actors.Transport;

namespace Gossip.TestKit.Contracts;

/// <summary>Checks connections, frames, deadlines and errors.</summary>
internal sealed class TransportChecks(string address, TransportFactory create)
    : TransportRig(address, create)
{
    /// <summary>The last expected error. The contract does not prescribe its wording.</summary>
    public TransportException? Error { get; private set; }

    public async Task Both_ends_know_who_the_other_is()
    {
        await using var link = await LinkAsync();

        Check.Equal(Other.Self, link.Dialer.Peer);
        Check.Equal(One.Self, link.Accepted.Peer);
        Check.True(link.Accepted.RemoteAddress.Length > 0);
        Check.Equal(link.Listener.Address, link.Dialer.RemoteAddress);
    }

    public async Task Frames_arrive_whole_and_in_order_both_ways()
    {
        await using var link = await LinkAsync();
        var frames = Frames(0, 1, 5, 70_000, 0, 16_384, Sizes.FrameBytesMax, 3);

        await Task.WhenAll(
            link.Dialer.SendAsync(frames, Stop).AsTask(),
            link.Accepted.SendAsync(frames, Stop).AsTask(),
            ExpectAsync(link.Dialer, frames),
            ExpectAsync(link.Accepted, frames));
    }

    public async Task Many_small_frames_arrive_in_order()
    {
        await using var link = await LinkAsync();
        var frames = Enumerable.Range(0, 5000)
            .Select(i => (OutboundFrame)BitConverter.GetBytes(i)).ToArray();

        var sending = link.Dialer.SendAsync(frames, Stop).AsTask();
        await ExpectAsync(link.Accepted, frames);
        await sending;
    }

    public async Task What_is_sent_is_a_copy()
    {
        await using var link = await LinkAsync();
        var bytes = new byte[] { 1, 2, 3 };
        await link.Dialer.SendAsync([bytes], Stop);
        bytes[0] = 9;

        var frame = await link.Accepted.ReceiveAsync(Stop);

        Check.Equal([1, 2, 3], frame!.Value.ToArray());
    }

    public async Task A_frame_too_large_is_not_sent_and_the_link_lives_on()
    {
        await using var link = await LinkAsync();

        Error = await Check.ThrowsAsync<TransportException>(async () =>
            await link.Dialer.SendAsync(Frames(1, Sizes.FrameBytesMax + 1), Stop));

        Check.Contains($"{Sizes.FrameBytesMax}", Error.Message);
        var frames = Frames(4);
        await link.Dialer.SendAsync(frames, Stop);
        await ExpectAsync(link.Accepted, frames);
    }

    public async Task A_clean_close_comes_after_the_last_frame()
    {
        await using var link = await LinkAsync();
        var frames = Frames(10, 20);
        await link.Dialer.SendAsync(frames, Stop);

        var closing = link.Dialer.DisposeAsync();

        await ExpectAsync(link.Accepted, frames);
        Check.Null(await link.Accepted.ReceiveAsync(Stop));
        await link.Accepted.DisposeAsync();
        await closing;
    }

    public async Task Disposing_ends_a_receive_that_waits()
    {
        await using var link = await LinkAsync();
        var waiting = link.Dialer.ReceiveAsync(Stop).AsTask();

        await link.Dialer.DisposeAsync();

        await Check.ThrowsAsync<TransportException>(() => waiting);
        await Check.ThrowsAsync<TransportException>(
            async () => await link.Dialer.ReceiveAsync(Stop));
        await Check.ThrowsAsync<TransportException>(
            async () => await link.Dialer.SendAsync(Frames(1), Stop));
    }

    public async Task Stopping_ends_a_receive_that_waits()
    {
        await using var link = await LinkAsync();
        using var stop = new CancellationTokenSource();
        var waiting = link.Dialer.ReceiveAsync(stop.Token).AsTask();

        await stop.CancelAsync();

        await Check.ThrowsAsync<OperationCanceledException>(() => waiting);
    }

    public async Task Silence_ends_a_receive_at_the_deadline()
    {
        await using var link = await LinkAsync(
            Times with { IdleTimeout = TimeSpan.FromMilliseconds(100) });

        Error = await Check.ThrowsAsync<TransportException>(
            async () => await link.Dialer.ReceiveAsync(Stop));
    }

    public async Task A_peer_that_takes_nothing_ends_a_send_at_the_deadline()
    {
        await using var link = await LinkAsync(
            Times with { WriteTimeout = TimeSpan.FromMilliseconds(200) });
        var frames = Enumerable.Repeat(Frames(Sizes.FrameBytesMax)[0], 64).ToArray();

        Error = await Check.ThrowsAsync<TransportException>(
            async () => await link.Dialer.SendAsync(frames, Stop));

        await Check.ThrowsAsync<TransportException>(
            async () => await link.Dialer.SendAsync(Frames(1), Stop));
    }

    public async Task Dialling_an_address_without_a_listener_fails()
    {
        var transport = Transport(One);
        string gone;
        await using (var listener = await transport.ListenAsync(Free, Stop))
        {
            gone = listener.Address;
        }

        Error = await Check.ThrowsAsync<TransportException>(
            () => transport.DialAsync(gone, Stop));

        Check.Contains(gone, Error.Message);
    }

    public async Task Listening_on_an_address_in_use_fails()
    {
        var transport = Transport(One);
        await using var listener = await transport.ListenAsync(Free, Stop);

        Error = await Check.ThrowsAsync<TransportException>(
            () => transport.ListenAsync(listener.Address, Stop));
    }

    public async Task An_invalid_address_is_refused()
    {
        foreach (var invalid in (string[])["nowhere", ":1", "here:70000"])
        {
            await Check.ThrowsAsync<TransportException>(
                () => Transport(One).DialAsync(invalid, Stop));
            await Check.ThrowsAsync<TransportException>(
                () => Transport(One).ListenAsync(invalid, Stop));
        }
    }

    public async Task Disposing_a_listener_ends_an_accept_that_waits()
    {
        var listener = await Transport(One).ListenAsync(Free, Stop);
        var waiting = listener.AcceptAsync(Stop);

        await listener.DisposeAsync();

        await Check.ThrowsAsync<OperationCanceledException>(() => waiting);
        Check.False(Stop.IsCancellationRequested);
    }

    public async Task Many_connections_live_side_by_side()
    {
        var (one, other) = (Transport(One), Transport(Other));
        await using var listener = await other.ListenAsync(Free, Stop);
        var dialled = await Task.WhenAll(
            Enumerable.Range(0, 32).Select(_ => one.DialAsync(listener.Address, Stop)));
        var accepted = await Task.WhenAll(
            Enumerable.Range(0, 32).Select(_ => listener.AcceptAsync(Stop)));

        await Task.WhenAll(dialled.Select(c => c.SendAsync(Frames(2000), Stop).AsTask()));
        await Task.WhenAll(accepted.Select(c => ExpectAsync(c, Frames(2000))));

        Check.False(Stop.IsCancellationRequested);
        await Task.WhenAll(dialled.Concat(accepted).Select(c => c.DisposeAsync().AsTask()));
    }
}
