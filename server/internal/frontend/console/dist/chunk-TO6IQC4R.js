import{e as o,f as r}from"./chunk-6LELN5N5.js";import"./chunk-MXMECNLW.js";import"./app.js";export{r as ConflictNotice,o as UnseenChanges};
