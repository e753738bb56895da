#!/usr/bin/env bash
# Akka.Remote 1.5.75: after a network break longer than quarantine-after-silence, two systems that
# only ever sent each other ordinary messages never speak again, until one of them restarts.
#
# The reference configuration says that this happens only once system messages (remote death watch
# or deployment) were exchanged, and only while neither side attempts to communicate. Here neither
# was: one system sends strings to an actor selection and goes on trying all through the break.
# The receiver quarantines it, and refuses it when the network is back. With the default of two
# days a long weekend's partition does it; the demonstration sets 8 s and cuts for 20 s, beside a
# control run whose setting is longer than the break.
#
# Seen: 8s:  up 40, cut 0, up again 0      10m: up 40, cut 0, up again 58 to 60 of 60
set -euo pipefail
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
cat > quarantine.csproj <<'XML'
<Project Sdk="Microsoft.NET.Sdk">
  <PropertyGroup>
    <OutputType>Exe</OutputType>
    <TargetFramework>net11.0</TargetFramework>
    <ImplicitUsings>enable</ImplicitUsings>
  </PropertyGroup>
  <ItemGroup>
    <PackageReference Include="Akka.Remote" Version="[1.5.75]" />
  </ItemGroup>
</Project>
XML
cat > Program.cs <<'CS'
using System.Net;
using System.Net.Sockets;
using Akka.Actor;
using Akka.Configuration;

// The receiver listens on one port and is known by another: between them is a link to cut.
var (behind, front) = (FreePort(), FreePort());
var receiver = ActorSystem.Create("receiver", Remote(behind, front));
var sender = ActorSystem.Create("sender", Remote(0, 0));
var arrived = 0;
receiver.ActorOf(Props.Create(() => new Counter(() => Interlocked.Increment(ref arrived))), "counter");
var counter = sender.ActorSelection($"akka.tcp://receiver@127.0.0.1:{front}/user/counter");

var link = new Link(front, behind);
var up = await SendFor(20);
link.Cut();
var cut = await SendFor(20);
link = new Link(front, behind);
var upAgain = await SendFor(30);
Console.WriteLine($"RESULT up {up} cut {cut} again {upAgain}");
Environment.Exit(0);

Config Remote(int port, int publicPort) => ConfigurationFactory.ParseString($$"""
    akka.loglevel = OFF
    akka.actor.provider = remote
    akka.remote {
      quarantine-after-silence = {{args[0]}}
      retry-gate-closed-for = 1s
      dot-netty.tcp { hostname = 127.0.0.1, port = {{port}}, public-port = {{publicPort}} }
    }
    """);

async Task<int> SendFor(int seconds)
{
    var before = arrived;
    for (var i = 0; i < 2 * seconds; i++)
    {
        counter.Tell("an ordinary message");
        await Task.Delay(500);
    }

    return arrived - before;
}

static int FreePort()
{
    using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
    socket.Bind(new IPEndPoint(IPAddress.Loopback, 0));
    return ((IPEndPoint)socket.LocalEndPoint!).Port;
}

sealed class Counter : ReceiveActor
{
    public Counter(Action count) => Receive<string>(_ => count());
}

/// <summary>Carries every connection to the receiver until it is cut.</summary>
sealed class Link
{
    private readonly List<TcpClient> _clients = [];
    private readonly TcpListener _listener;

    public Link(int from, int to)
    {
        _listener = new TcpListener(IPAddress.Loopback, from);
        _listener.Start();
        _ = AcceptAsync(to);
    }

    public void Cut()
    {
        _listener.Stop();
        lock (_clients)
        {
            _clients.ForEach(client => client.Close());
        }
    }

    private async Task AcceptAsync(int to)
    {
        try
        {
            while (true)
            {
                var near = await _listener.AcceptTcpClientAsync();
                var far = new TcpClient();
                await far.ConnectAsync(IPAddress.Loopback, to);
                lock (_clients)
                {
                    _clients.AddRange([near, far]);
                }

                _ = CopyAsync(near, far);
                _ = CopyAsync(far, near);
            }
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
        }
    }

    private static async Task CopyAsync(TcpClient from, TcpClient to)
    {
        try
        {
            await from.GetStream().CopyToAsync(to.GetStream());
        }
        catch (Exception e) when (e is IOException or ObjectDisposedException or InvalidOperationException)
        {
        }

        from.Close();
        to.Close();
    }
}
CS
dotnet build -c Release -o out --nologo -v quiet
dotnet out/quarantine.dll 8s > short.log &
dotnet out/quarantine.dll 10m > long.log
wait
short=$(grep RESULT short.log) long=$(grep RESULT long.log)
printf 'quarantine-after-silence  8s: %s\nquarantine-after-silence 10m: %s\n' "$short" "$long"
[[ $short =~ up\ [1-9][0-9]*\ cut\ 0\ again\ 0$ ]] || { echo "changed: it speaks again"; exit 1; }
[[ $long =~ up\ [1-9][0-9]*\ cut\ 0\ again\ [1-9] ]] || { echo "changed: the control run fails"; exit 1; }
echo "as described"
