export * from "../../../landing/submit/resume.ts";
export { recentTicket, ticketOf, unnotedTicket } from "../../../landing/submit/find-ticket.ts";
