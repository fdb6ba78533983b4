/** The table `orders` as a contract of Prisma 8. */
import {
  autoincrement,
  defineContract,
  postgres15,
  postgresDriver,
} from "@prisma/orm-postgres/contract-builder";

export const contract = defineContract(
  { requiredCapabilities: [...postgres15, ...postgresDriver] },
  ({ field, model, type }) => ({
    models: {
      Order: model("Order", {
        fields: {
          id: field.column(type.Int()).id().default(autoincrement()),
          item: field.column(type.String()),
        },
      }).sql({ table: "orders" }),
    },
  }),
);
