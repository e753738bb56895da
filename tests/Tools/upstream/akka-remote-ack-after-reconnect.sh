#!/usr/bin/env bash
# Akka.Remote 1.5.75: after a lost connection, an ordinary message carries an acknowledgement of
# system messages, although no system message was ever sent. Its cumulative number is -1.
#
# Expected: acknowledgements only after a watch or a remote deployment. A reader that starts for a
# peer it has read before acknowledges its saved buffer, even an empty one, and the writer puts that
# on its next envelope. A proxy or transport that lets only plain envelopes through loses one message
# of the application after each reconnection. Here a forwarder looks at the frames of an echo.
#
# Seen, envelopes with an acknowledgement:  first connection none     second connection some, all -1
set -euo pipefail
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
cat > ack.csproj <<'XML'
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
using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Akka.Actor;
using Akka.Actor.Dsl;
using Google.Protobuf;

var (front, spare) = (new TcpListener(IPAddress.Loopback, 0), new TcpListener(IPAddress.Loopback, 0));
front.Start();
spare.Start();
var (shown, hidden) = (((IPEndPoint)front.LocalEndpoint).Port, ((IPEndPoint)spare.LocalEndpoint).Port);
spare.Stop();
Start("server", $"port = {hidden}, public-port = {shown}")
    .ActorOf(actor => actor.ReceiveAny((said, context) => context.Sender.Tell(said)), "echo");
var echo = Start("client", "port = 0").ActorSelection($"akka.tcp://server@127.0.0.1:{shown}/user/echo");

foreach (var name in new[] { "first", "second" })
{
    var acks = new ConcurrentBag<long>();
    var asked = echo.Ask<string>("ping", TimeSpan.FromSeconds(30));
    using (var near = await front.AcceptTcpClientAsync())
    using (var far = new TcpClient("127.0.0.1", hidden))
    {
        _ = CopyAsync(near.GetStream(), far.GetStream(), acks);
        _ = CopyAsync(far.GetStream(), near.GetStream(), acks);
        await asked;
        for (var i = 0; i < 20; i++)
        {
            await echo.Ask<string>("ping", TimeSpan.FromSeconds(30));
        }
    }

    Console.WriteLine($"RESULT {name} [{string.Join(' ', acks.Distinct())}]");
    await Task.Delay(8_000); // Akka gates the address for five seconds.
}

Environment.Exit(0);

static ActorSystem Start(string name, string ports) => ActorSystem.Create(name, $$"""
    akka.loglevel = OFF
    akka.actor.provider = remote
    akka.remote.dot-netty.tcp { hostname = 127.0.0.1, {{ports}} }
    """);

static async Task CopyAsync(Stream from, Stream to, ConcurrentBag<long> acks)
{
    for (var length = new byte[4]; ;)
    {
        await from.ReadExactlyAsync(length);
        var frame = new byte[BitConverter.ToInt32(length)];
        await from.ReadExactlyAsync(frame);
        if (Field(frame, 1) is { } both && Field(both, 1) is { } ack && Field(both, 2) is not null)
        {
            acks.Add(BitConverter.ToInt64(ack, 1));
        }

        await to.WriteAsync(length.Concat(frame).ToArray());
    }
}

static byte[] Field(byte[] message, int number)
{
    for (var input = new CodedInputStream(message); input.ReadTag() is > 0 and var tag; input.SkipLastField())
    {
        if (WireFormat.GetTagFieldNumber(tag) == number)
        {
            return input.ReadBytes().ToByteArray();
        }
    }

    return null;
}
CS
dotnet build -c Release -o out --nologo -v quiet
seen=$(dotnet out/ack.dll | grep RESULT | xargs)
echo "$seen"
[[ $seen == 'RESULT first [] RESULT second [-1]' ]] || { echo "changed"; exit 1; }
echo "as described"
