using System.Net;
using System.Security.Cryptography;
using System.Text.Json.Nodes;
using Xunit.Abstractions;

namespace RetailChain.Tests;

/// <summary>Uses the applications over HTTP. Each test has its own customer.</summary>
public sealed class ChainTests(Chain chain, ITestOutputHelper output)
    : IClassFixture<Chain>, IDisposable
{
    private Application Oslo => chain.Shops["oslo"];

    public void Dispose()
    {
        foreach (var (name, application) in chain.Shops.Prepend(new("office", chain.Office)))
        {
            while (application.Log.TryDequeue(out var line))
            {
                output.WriteLine($"{name} | {line}");
            }
        }
    }

    [Fact]
    public async Task Each_sale_gets_one_receipt_although_the_office_and_the_shop_are_killed()
    {
        await SellAsync(Oslo, "ada", times: 20);
        await chain.WhileOfficeIsDownAsync(async () =>
        {
            await SellAsync(Oslo, "ada", times: 20);
            Oslo.Kill();
            await Oslo.StartAsync();
            await SellAsync(Oslo, "ada", times: 20);
        });

        var sales = await WaitForSalesAsync(Oslo, "ada", "receiptId");
        var receipts = await chain.Office.ListAsync("/receipts", "ada");
        Assert.Equal(60, sales.Length);
        Assert.Equal(
            sales.Select(sale => $"oslo {sale["id"]} {sale["receiptId"]}").Order(),
            receipts.Select(row => $"{row["shop"]} {row["saleId"]} {row["id"]}").Order());
    }

    [Fact]
    public async Task A_shop_that_is_added_later_never_serves_a_superseded_price()
    {
        const int Current = 3000;
        foreach (var amounts in Enumerable.Range(1, Current - 1).Chunk(50))
        {
            await Task.WhenAll(amounts.Select(amount => chain.SetPriceAsync("coffee", amount)));
        }

        await chain.SetPriceAsync("coffee", Current);
        var shop = await chain.StartShopAsync("bodo");
        var firstAnswer = FirstAnswerAsync(shop, "/prices/coffee");
        await chain.AddToFleetAsync("bodo");

        Assert.Equal(Current, (decimal)(await firstAnswer)["amount"]!);
        await SellAsync(shop, "ben");
        Assert.Single(await WaitForSalesAsync(shop, "ben", "receiptId"));
    }

    [Fact]
    public async Task A_reminder_comes_after_its_delay_and_survives_a_crash()
    {
        var earliest = TimeProvider.System.GetUtcNow() + Chain.ReminderDelay;
        await SellAsync(Oslo, "cleo");
        await WaitForSalesAsync(Oslo, "cleo", "receiptId");
        Oslo.Kill();
        await Oslo.StartAsync();

        var sale = Assert.Single(await WaitForSalesAsync(Oslo, "cleo", "remindedAt"));
        Assert.InRange((DateTimeOffset)sale["remindedAt"]!, earliest, DateTimeOffset.MaxValue);
    }

    [Fact]
    public async Task The_office_sees_the_last_sale_of_a_shop()
    {
        await SellAsync(Oslo, "finn");

        await Wait.UntilAsync(async () =>
        {
            var last = Assert.Single(await chain.Office.ListAsync("/last-sales", "finn"));
            Assert.Equal("oslo tea", $"{last["shop"]} {last["product"]}");
        });
    }

    [Fact]
    public async Task Concurrent_requests_each_get_their_own_reply()
    {
        await SellAsync(chain.Shops["bergen"], "dora", times: 2);
        await WaitForSalesAsync(chain.Shops["bergen"], "dora", "receiptId");
        string[] customers = ["dora", "nobody", "dora", "nobody"];

        var replies = await Task.WhenAll(
            customers.Select(customer => FirstAnswerAsync(Oslo, $"/customers/{customer}/points")));

        Assert.Equal([2, 0, 2, 0], replies.Select(reply => (int)reply["points"]!));
    }

    [Fact]
    public async Task A_request_fails_while_the_office_is_down_and_succeeds_when_it_is_back()
    {
        const string Points = "/customers/emil/points";
        var shop = chain.Shops[Chain.ImpatientShop];
        await chain.WhileOfficeIsDownAsync(async () =>
        {
            using var response = await shop.Http.GetAsync(Points);
            Assert.Equal(HttpStatusCode.GatewayTimeout, response.StatusCode);
        });

        Assert.Equal(0, (int)(await FirstAnswerAsync(shop, Points))["points"]!);
    }

    [Fact]
    public async Task A_file_of_20_MB_reaches_all_shops_including_one_that_crashes()
    {
        var file = RandomNumberGenerator.GetBytes(20_000_000);
        using var content = new ByteArrayContent(file);
        (await chain.Office.Http.PutAsync("/files/catalog.pdf", content)).EnsureSuccessStatusCode();
        Oslo.Kill();
        await Oslo.StartAsync();

        foreach (var shop in chain.Shops.Values)
        {
            byte[] received = [];
            await Wait.UntilAsync(
                async () => received = await shop.Http.GetByteArrayAsync("/files/catalog.pdf"));
            Assert.Equal(SHA256.HashData(file), SHA256.HashData(received));
        }
    }

    private static async Task SellAsync(Application shop, string customer, int times = 1)
    {
        for (var i = 0; i < times; i++)
        {
            await shop.PostAsync("/sales", new { customer, product = "tea" });
        }
    }

    /// <summary>Waits until all sales of a customer have a value in this field.</summary>
    private static async Task<JsonNode[]> WaitForSalesAsync(
        Application shop, string customer, string field)
    {
        await Wait.UntilAsync(async () => Assert.All(
            await shop.ListAsync("/sales", customer), sale => Assert.NotNull(sale[field])));
        return await shop.ListAsync("/sales", customer);
    }

    /// <summary>Asks again only after a timeout, so that a wrong answer is not hidden.</summary>
    private static async Task<JsonNode> FirstAnswerAsync(Application shop, string path)
    {
        HttpResponseMessage response = null!;
        await Wait.UntilAsync(async () =>
        {
            response = await shop.Http.GetAsync(path);
            Assert.NotEqual(HttpStatusCode.GatewayTimeout, response.StatusCode);
        });
        return (await response.EnsureSuccessStatusCode().Content.ReadFromJsonAsync<JsonNode>())!;
    }
}
