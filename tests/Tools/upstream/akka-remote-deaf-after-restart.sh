#!/usr/bin/env bash
# Akka.Remote 1.5.75: a system that restarts at its address may never again hear a peer that was
# just connecting to it. It can speak to that peer, both report an association, and nothing is logged.
#
# The peer is still shaking hands over the connection that it dialled when the new process connects
# to it. It stops its writer, which belonged to the process before, answers over the new connection,
# and leaves the half-open one behind. That one is completed all the same, and the restarted system
# now reads from it, and not from the one on which the peer writes. Heartbeats keep both open.
#
# Both must speak at once, as nodes do that keep each other's addresses. In the control run the
# restarted system speaks a second later, and hears everything. 40 messages go each way, in 20 s.
#
# Seen, heard by the restarted system and by its peer:  at once 0 and 40     later 40 and 40
set -euo pipefail
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
cat > deaf.csproj <<'XML'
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

var clients = new List<TcpClient>();
var (behind, front, own) = (FreePort(), FreePort(), FreePort());
_ = ForwardAsync(front, behind);

var (peer, heardByPeer) = Start("peer", own, own);
var (first, heardByFirst) = Start("restarting", behind, front);
var toRestarting = peer.ActorSelection($"akka.tcp://restarting@127.0.0.1:{front}/user/counter");
await Until(() => { toRestarting.Tell("before"); return heardByFirst.Count > 0; });

// The link is cut first: it ends without a word, like a killed process.
lock (clients)
{
    clients.ForEach(client => client.Close());
}

await first.Terminate();
await Task.Delay(6_000);

var (second, heardBySecond) = Start("restarting", behind, front);
var toPeer = second.ActorSelection($"akka.tcp://peer@127.0.0.1:{own}/user/counter");
toRestarting.Tell("connects");
await Task.Delay(int.Parse(args[0]));
toPeer.Tell("connects");
await Task.Delay(5_000);

var (before, beforeByPeer) = (heardBySecond.Count, heardByPeer.Count);
for (var i = 0; i < 40; i++)
{
    toRestarting.Tell("after");
    toPeer.Tell("after");
    await Task.Delay(500);
}

Console.WriteLine($"RESULT {heardBySecond.Count - before} and {heardByPeer.Count - beforeByPeer}");
Environment.Exit(0);

(ActorSystem System, Heard Heard) Start(string name, int port, int publicPort)
{
    var system = ActorSystem.Create(name, ConfigurationFactory.ParseString($$"""
        akka.loglevel = OFF
        akka.actor.provider = remote
        akka.remote.dot-netty.tcp {
          hostname = 127.0.0.1, port = {{port}}, public-port = {{publicPort}}
        }
        """));
    var heard = new Heard();
    system.ActorOf(Props.Create(() => new Counter(heard)), "counter");
    return (system, heard);
}

async Task ForwardAsync(int from, int to)
{
    var listener = new TcpListener(IPAddress.Loopback, from);
    listener.Start();
    while (true)
    {
        var near = await listener.AcceptTcpClientAsync();
        var far = new TcpClient();
        try
        {
            await far.ConnectAsync(IPAddress.Loopback, to);
            lock (clients)
            {
                clients.AddRange([near, far]);
            }

            _ = CopyAsync(near, far);
            _ = CopyAsync(far, near);
        }
        catch (SocketException)
        {
            near.Close();
        }
    }
}

static async Task CopyAsync(TcpClient from, TcpClient to)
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

static async Task Until(Func<bool> isDone)
{
    while (!isDone())
    {
        await Task.Delay(500);
    }
}

static int FreePort()
{
    using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
    socket.Bind(new IPEndPoint(IPAddress.Loopback, 0));
    return ((IPEndPoint)socket.LocalEndPoint!).Port;
}

sealed class Heard
{
    public int Count;
}

sealed class Counter : ReceiveActor
{
    public Counter(Heard heard) => Receive<string>(_ => Interlocked.Increment(ref heard.Count));
}
CS
dotnet build -c Release -o out --nologo -v quiet
dotnet out/deaf.dll 0 > once.log &
dotnet out/deaf.dll 1000 > later.log
wait
once=$(grep RESULT once.log) later=$(grep RESULT later.log)
printf 'at once: %s\nlater:   %s\n' "$once" "$later"
[[ $once == 'RESULT 0 and 40' ]] || { echo "changed: it is heard"; exit 1; }
[[ $later == 'RESULT 40 and 40' ]] || { echo "changed: the control run fails"; exit 1; }
echo "as described"
